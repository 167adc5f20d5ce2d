# What users say about their state machines, and the checks on histories.
holdfast_layer(testing_definition
  HEADERS check_needs.h checks.h definition.h history.h history_text.h simulation.h
  SOURCES checks.cc history_text.cc linearization.cc linearization.h
  DEPS env model protocol)

holdfast_rest_is_for_developers()

holdfast_test(checks_test PROGRAM testing_tests SOURCES checks_test.cc DEPS testing_definition)
