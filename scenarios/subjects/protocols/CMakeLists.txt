# Protocols of users in the simulated world and in the model checker (docs/test/protocols.md).
holdfast_layer(protocols
  HEADERS run_recorder.h judge_set.h protocol.h process_adapter.h schedules.h seeds.h
    call_history.h callers.h plans.h timeline.h
  SOURCES run_recorder.cc judge_set.cc protocol.cc process_adapter.cc schedules.cc seeds.cc
    call_history.cc callers.cc plans.cc timeline.cc
  DEPS scenarios explore testing_definition
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(protocols_test PROGRAM testing_tests SOURCES protocols_test.cc calls_test.cc DEPS protocols)
