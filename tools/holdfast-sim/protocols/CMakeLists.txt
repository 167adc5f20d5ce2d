# The program of a user's own protocol (docs/own-protocols.md).
holdfast_layer(sim_protocols PARSED tool TOGETHER
  HEADERS page.h program.h
  SOURCES page.cc program.cc
  DEPS protocols sim_picture
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
