# A user's state machine in the simulator.
holdfast_layer(testing_machines
  HEADERS clients.h conditions.h hosted_run.h state_machine_run.h simulated.h story.h
  SOURCES clients.cc conditions.cc hosted_run.cc state_machine_run.cc simulated.cc story.cc
  DEPS testing_definition scenarios
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(machines_story_test PROGRAM testing_tests SOURCES story_test.cc DEPS testing_machines)
