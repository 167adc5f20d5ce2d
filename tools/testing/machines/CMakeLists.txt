# A user's state machine in the simulator.
holdfast_layer(guests
  HEADERS clients.h guest_run.h simulated.h story.h
  SOURCES clients.cc guest_run.cc simulated.cc story.cc
  DEPS guest_terms scenarios
  LIBS fmt::fmt)
