holdfast_layer(scenarios
  HEADERS application.h catalog.h certificates.h client_events.h client_stories.h close_calls.h cluster.h cluster_options.h conditions.h crowd.h disk_stories.h eager_disk.h elector_stories.h listener_stories.h member_stories.h mesos_stories.h
          front.h guest.h member_dial.h older_copies.h operations.h
          plan_file.h plan_items.h rare_stories.h recovery_stories.h rollout.h run.h run_plan.h shrink.h stranger.h stream_dialer.h
          wanted_members.h wipes.h
  SOURCES application.cc catalog.cc client_stories.cc close_calls.cc cluster.cc cluster_clients.cc cluster_options.cc conditions.cc crowd.cc disk_stories.cc elector_stories.cc listener_stories.cc member_stories.cc mesos_stories.cc older_copies.cc operations.cc
          front.cc guest.cc member_dial.cc plan_file.cc plan_items.cc rare_stories.cc recovery_stories.cc rollout.cc run.cc run_plan.cc shrink.cc stranger.cc stream_dialer.cc wipes.cc
  DEPS env fiber model codec protocol calls service storage sim properties)

add_subdirectory(script)
holdfast_rest_is_for_developers()

add_subdirectory(disk)

holdfast_test(scenarios_test
  SOURCES events_test.cc plan_file_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(swarm_property_test
  SOURCES swarm_property_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(shrink_test
  SOURCES shrink_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(regress_test SOURCES regress_test.cc DEPS scenarios)
target_compile_definitions(regress_test
  PRIVATE HOLDFAST_REGRESS_DIR="${PROJECT_SOURCE_DIR}/scenarios/regress")

holdfast_test(compat_test SOURCES compat_test.cc DEPS scenarios)
target_compile_definitions(compat_test
  PRIVATE HOLDFAST_COMPAT_DIR="${PROJECT_SOURCE_DIR}/scenarios/compat")
holdfast_long_test(compat_test compat_swarm)

holdfast_test(mesos_directory_test
  SOURCES mesos_directory_test.cc
  DEPS scenarios
  LIBS leveldb::leveldb nlohmann_json::nlohmann_json)

holdfast_test(elector_stories_test SOURCES elector_stories_test.cc DEPS scenarios)
holdfast_test(rare_stories_test SOURCES close_calls_test.cc rare_stories_test.cc DEPS scenarios)
holdfast_test(standby_test SOURCES standby_test.cc DEPS scenarios)
holdfast_test(member_stories_test SOURCES member_stories_test.cc DEPS scenarios)
holdfast_test(client_stories_test SOURCES client_stories_test.cc mesh_test.cc DEPS scenarios)
holdfast_test(rescue_property_test SOURCES rescue_property_test.cc DEPS scenarios)
holdfast_test(wipes_test SOURCES wipes_test.cc DEPS scenarios)
holdfast_test(recovery_stories_test SOURCES recovery_stories_test.cc DEPS scenarios)
holdfast_long_test(recovery_stories_test recovery_triples)
holdfast_test(catchup_cost_test SOURCES catchup_cost_test.cc DEPS scenarios)
holdfast_test(recovery_cost_test SOURCES recovery_cost_test.cc DEPS scenarios)

holdfast_test(script_test SOURCES script/script_test.cc DEPS script)
target_compile_definitions(script_test
  PRIVATE HOLDFAST_GOLDEN_DIRECTORY="${PROJECT_SOURCE_DIR}/scenarios/golden")
