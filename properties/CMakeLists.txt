holdfast_layer(properties
  HEADERS agreement.h available.h bounded.h catalog.h chosen_log.h claim.h conflict.h durability.h election_completeness.h event.h exactly_once.h facts.h feeds.h
          flat_map.h history.h judge.h learned_is_chosen.h lists.h monotonic.h no_abort.h no_holes.h once_per_key.h panel.h
          position_window.h progress.h progress_report.h real_time_order.h refusals.h replica_view.h stakes.h steady.h
          times.h truncation.h truthful.h validity.h verdict.h voting.h
  SOURCES agreement.cc available.cc catalog.cc chosen_log.cc conflict.cc durability.cc election_completeness.cc exactly_once.cc
          facts.cc feeds.cc history.cc judge.cc learned_is_chosen.cc lists.cc monotonic.cc no_abort.cc no_holes.cc once_per_key.cc panel.cc
          progress.cc progress_report.cc real_time_order.cc refusals.cc replica_view.cc stakes.cc steady.cc times.cc truncation.cc
          truthful.cc validity.cc verdict.cc voting.cc
  DEPS protocol env
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(properties_test
  SOURCES agreement_test.cc claim_test.cc clients_seat_test.cc containers_test.cc durability_test.cc election_completeness_test.cc exactly_once_test.cc feeds_test.cc
          history_test.cc learned_is_chosen_test.cc lists_test.cc model_for_test.cc model_test.cc monotonic_test.cc no_holes_test.cc
          once_per_key_test.cc panel_test.cc progress_test.cc real_time_order_test.cc refusals_test.cc steady_test.cc
          times_test.cc truncation_test.cc validity_test.cc voting_test.cc
  DEPS properties
  LIBS rapidcheck rapidcheck_gtest)

add_executable(panel_bench EXCLUDE_FROM_ALL panel_bench.cc)
target_link_libraries(panel_bench PRIVATE holdfast::properties holdfast_warnings benchmark::benchmark_main)
