holdfast_test(service_test PROGRAM service_tests
  SOURCES admission_test.cc append_batcher_test.cc append_stream_call_test.cc appends_test.cc backup_pins_test.cc
    clock_readings_test.cc batch_policy_test.cc dispatcher_test.cc leadership_test.cc
    page_budget_test.cc read_call_test.cc replicated_test.cc retention_test.cc succession_test.cc test_loop.h
    waiting_reads_test.cc wanted_members_test.cc
  DEPS server rpc
  LIBS rapidcheck rapidcheck_gtest)
