# What a member did last, for after its death: in memory, and in a file.
holdfast_layer(real_trace
  HEADERS stack_overflow.h trace_file.h trace_ring.h
  SOURCES stack_overflow.cc trace_file.cc trace_ring.cc
  DEPS env real_wire)

holdfast_rest_is_for_developers()

holdfast_test(real_trace_test PROGRAM network_tests SOURCES trace_file_test.cc trace_ring_test.cc DEPS real_trace)
set_tests_properties(real_trace_test PROPERTIES LABELS "real;sanitized" TIMEOUT 120)
