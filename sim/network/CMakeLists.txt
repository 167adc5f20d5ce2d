# Simulated links between members, and simulated connections.
holdfast_layer(sim_network
  HEADERS frame_lines.h sim_network.h step_loop.h streams.h
  SOURCES frame_lines.cc sim_network.cc step_loop.cc streams.cc
  DEPS link sim_plan)
