# What the calls of the gRPC API decide, without gRPC itself.
holdfast_layer(rpc
  HEADERS append_stream_call.h call.h read_call.h watch_call.h
  SOURCES append_stream_call.cc call.cc read_call.cc watch_call.cc
  DEPS server)
