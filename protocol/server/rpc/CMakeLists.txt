# What the calls of the gRPC API decide, without gRPC itself.
holdfast_layer(rpc
  HEADERS append_stream_call.h call.h feed_call.h read_call.h watch_call.h
  SOURCES append_stream_call.cc call.cc feed_call.cc read_call.cc watch_call.cc
  DEPS server)
