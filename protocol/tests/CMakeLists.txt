# Tests that need a whole cluster (test_cluster.h).
holdfast_test(peers_test PROGRAM core_tests UNIT coordinator SOURCES peers_test.cc test_cluster.h DEPS protocol)
holdfast_test(ballots_test PROGRAM core_tests UNIT coordinator SOURCES ballots_test.cc test_cluster.h DEPS protocol)
holdfast_test(coordinator_test PROGRAM core_tests UNIT coordinator
  SOURCES coordinator_test.cc test_cluster.h DEPS protocol)
holdfast_test(coordinator_batch_test PROGRAM core_tests UNIT coordinator
  SOURCES coordinator_batch_test.cc test_cluster.h DEPS protocol)
holdfast_test(elector_test PROGRAM core_tests UNIT coordinator SOURCES elector_test.cc test_cluster.h DEPS protocol)
holdfast_test(comparison_test PROGRAM core_tests UNIT coordinator
  SOURCES comparison_test.cc witness_test.cc test_cluster.h DEPS protocol)
holdfast_test(poor_disk_test PROGRAM core_tests UNIT coordinator SOURCES poor_disk_test.cc test_cluster.h DEPS protocol)
holdfast_test(catchup_test PROGRAM core_tests UNIT recovery
  SOURCES catchup_test.cc copy_window_test.cc reads_test.cc record_eraser_test.cc test_cluster.h
  DEPS protocol)
holdfast_test(members_test PROGRAM core_tests UNIT recovery SOURCES members_test.cc test_cluster.h DEPS protocol)
holdfast_test(migration_test PROGRAM core_tests UNIT recovery
  SOURCES migration_test.cc test_cluster.h DEPS protocol)
holdfast_test(listener_test PROGRAM core_tests UNIT recovery
  SOURCES founding_test.cc listener_test.cc test_cluster.h DEPS protocol)
holdfast_test(lost_entries_test PROGRAM core_tests UNIT recovery
  SOURCES lost_entries_test.cc test_cluster.h DEPS protocol)
holdfast_test(mesos_bugs_test PROGRAM core_tests UNIT recovery SOURCES mesos_bugs_test.cc test_cluster.h DEPS protocol)
holdfast_test(recovery_test PROGRAM core_tests UNIT recovery SOURCES recovery_test.cc test_cluster.h DEPS protocol)
holdfast_test(mesos_compat_test PROGRAM core_tests UNIT recovery
  SOURCES mesos_compat_test.cc test_cluster.h DEPS protocol)
holdfast_test(follower_test PROGRAM core_tests UNIT coordinator SOURCES follower_test.cc test_cluster.h DEPS protocol)
holdfast_test(log_test PROGRAM core_tests UNIT replica SOURCES log_test.cc test_cluster.h DEPS protocol
              LIBS rapidcheck rapidcheck_gtest)
holdfast_test(swarm_test PROGRAM core_tests UNIT replica SOURCES swarm_test.cc test_cluster.h DEPS protocol
              LIBS rapidcheck rapidcheck_gtest)
