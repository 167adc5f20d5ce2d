# Tests that need a whole cluster (test_cluster.h).
holdfast_test(peers_test SOURCES peers_test.cc test_cluster.h DEPS protocol)
holdfast_test(ballots_test SOURCES ballots_test.cc test_cluster.h DEPS protocol)
holdfast_test(coordinator_test SOURCES coordinator_test.cc test_cluster.h DEPS protocol)
holdfast_test(coordinator_batch_test SOURCES coordinator_batch_test.cc test_cluster.h DEPS protocol)
holdfast_test(elector_test SOURCES elector_test.cc test_cluster.h DEPS protocol)
holdfast_test(comparison_test SOURCES comparison_test.cc witness_test.cc test_cluster.h DEPS protocol)
holdfast_test(poor_disk_test SOURCES poor_disk_test.cc test_cluster.h DEPS protocol)
holdfast_test(catchup_test SOURCES catchup_test.cc test_cluster.h DEPS protocol)
holdfast_test(members_test SOURCES members_test.cc test_cluster.h DEPS protocol)
holdfast_test(listener_test SOURCES founding_test.cc listener_test.cc test_cluster.h DEPS protocol)
holdfast_test(mesos_bugs_test SOURCES mesos_bugs_test.cc test_cluster.h DEPS protocol)
holdfast_test(recovery_test SOURCES recovery_test.cc test_cluster.h DEPS protocol)
holdfast_test(mesos_compat_test SOURCES mesos_compat_test.cc test_cluster.h DEPS protocol)
holdfast_test(follower_test SOURCES follower_test.cc test_cluster.h DEPS protocol)
holdfast_test(log_test SOURCES log_test.cc test_cluster.h DEPS protocol
              LIBS rapidcheck rapidcheck_gtest)
holdfast_test(swarm_test SOURCES swarm_test.cc test_cluster.h DEPS protocol
              LIBS rapidcheck rapidcheck_gtest)
