# The acceptor and the learner of one member, and what they keep on disk.
holdfast_layer(replica
  HEADERS acceptor.h commit_queue.h inline_function.h learner.h log_image.h member_lists.h members.h
    mesos_compat.h options.h peers.h replica.h state_names.h durable_watermark.h record_eraser.h replica_members.h scrubber.h
  SOURCES acceptor.cc commit_queue.cc learner.cc log_image.cc member_lists.cc options.cc peers.cc
    durable_watermark.cc record_eraser.cc replica.cc replica_boots.cc replica_check.cc replica_members.cc replica_reads.cc scrubber.cc state_names.cc
  DEPS env fiber model codec)

holdfast_rest_is_for_developers()

holdfast_test(acceptor_test PROGRAM core_tests UNIT replica
  SOURCES acceptor_test.cc DEPS replica LIBS rapidcheck rapidcheck_gtest)
holdfast_test(learner_test PROGRAM core_tests UNIT replica SOURCES learner_test.cc DEPS replica)
holdfast_test(log_image_test PROGRAM core_tests UNIT replica
  SOURCES log_image_test.cc DEPS replica LIBS rapidcheck rapidcheck_gtest)
holdfast_test(commit_queue_test PROGRAM core_tests UNIT replica SOURCES commit_queue_test.cc test_store.h DEPS replica)
holdfast_test(member_lists_test PROGRAM core_tests UNIT replica SOURCES member_lists_test.cc DEPS replica)
