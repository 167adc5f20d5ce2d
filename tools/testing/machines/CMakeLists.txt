# A user's state machine in the simulator.
holdfast_layer(guests
  HEADERS clients.h state_machine_run.h simulated.h story.h
  SOURCES clients.cc state_machine_run.cc simulated.cc story.cc
  DEPS guest_terms scenarios
  LIBS fmt::fmt)
