# Commands for runs that were recorded elsewhere: recordings and traces of real members, and golden traces.
holdfast_layer(sim_recorded PARSED tool
  HEADERS real_replay.h real_trace.h script.h
  SOURCES real_replay.cc real_trace.cc script.cc
  DEPS sim_explain real_record real_trace script
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
