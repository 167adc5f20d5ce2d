# Simulated links between members, and simulated connections.
holdfast_layer(sim_network
  HEADERS sim_non_voter_network.h sim_network.h step_loop.h streams.h
  SOURCES sim_non_voter_network.cc sim_network.cc step_loop.cc streams.cc
  DEPS link sim_plan)
