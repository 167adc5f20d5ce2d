holdfast_test(properties_test PROGRAM judge_tests
  SOURCES agreement_test.cc claim_test.cc clients_seat_test.cc containers_test.cc damage_and_copies_test.cc durability_test.cc election_completeness_test.cc exactly_once_test.cc feeds_test.cc
          history_test.cc learned_is_chosen_test.cc lists_test.cc model_for_test.cc model_test.cc monotonic_test.cc no_holes_test.cc
          once_per_key_test.cc judge_set_test.cc progress_test.cc real_time_order_test.cc refusals_test.cc settings_test.cc
          times_test.cc truncation_test.cc validity_test.cc voting_test.cc watermark_test.cc whole_log_test.cc
  DEPS properties
  LIBS rapidcheck rapidcheck_gtest)
