# A user's state machine in the simulator.
holdfast_layer(testing_machines
  HEADERS clients.h hosted_run.h state_machine_run.h simulated.h story.h
  SOURCES clients.cc hosted_run.cc state_machine_run.cc simulated.cc story.cc
  DEPS testing_definition scenarios
  LIBS fmt::fmt)
