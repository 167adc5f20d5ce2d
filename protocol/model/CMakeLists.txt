# The values everything else is about: the codec, storage and the judges need no more than these.
holdfast_layer(model
  HEADERS access.h access_codec.h action.h events.h founding.h incarnations.h interval_set.h key_table.h lineage.h non_voter_messages.h member_list.h membership.h messages.h
    metadata.h points.h quorum.h read_error.h record_run.h replica_store.h restore_gaps.h run.h run_map.h store_notes.h text.h types.h watermark.h
  SOURCES access_codec.cc action.cc events.cc founding.cc interval_set.cc key_table.cc member_list.cc points.cc read_error.cc record_run.cc restore_gaps.cc run.cc run_map.cc text.cc
  DEPS env
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(quorum_test PROGRAM base_tests SOURCES quorum_test.cc DEPS model)
holdfast_test(run_map_test PROGRAM base_tests
  SOURCES run_map_test.cc DEPS model LIBS rapidcheck rapidcheck_gtest)
holdfast_test(key_table_test PROGRAM base_tests SOURCES key_table_test.cc DEPS model LIBS rapidcheck rapidcheck_gtest)
holdfast_test(founding_test PROGRAM base_tests SOURCES founding_test.cc DEPS model LIBS rapidcheck rapidcheck_gtest)
holdfast_test(restore_gaps_test PROGRAM base_tests
  SOURCES restore_gaps_test.cc DEPS model LIBS rapidcheck rapidcheck_gtest)
holdfast_test(text_test PROGRAM base_tests SOURCES text_test.cc DEPS model)
holdfast_test(interval_set_test PROGRAM base_tests
  SOURCES interval_set_test.cc DEPS model LIBS rapidcheck rapidcheck_gtest)
