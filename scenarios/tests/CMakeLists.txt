# Tests that play whole runs.
holdfast_test(scenarios_test PROGRAM scenario_tests
  SOURCES events_test.cc plan_file_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(swarm_property_test PROGRAM scenario_tests
  SOURCES swarm_property_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(log_properties_test PROGRAM scenario_tests
  SOURCES log_properties_test.cc
  DEPS scenarios
  LIBS rapidcheck)

holdfast_test(shrink_test PROGRAM scenario_tests
  SOURCES shrink_test.cc
  DEPS scenarios
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(regress_test PROGRAM scenario_tests SOURCES regress_test.cc DEPS scenarios)
target_compile_definitions(scenario_tests
  PRIVATE HOLDFAST_REGRESS_DIR="${PROJECT_SOURCE_DIR}/scenarios/regress")

holdfast_test(compat_test PROGRAM scenario_tests SOURCES compat_test.cc DEPS scenarios)
target_compile_definitions(scenario_tests
  PRIVATE HOLDFAST_COMPAT_DIR="${PROJECT_SOURCE_DIR}/scenarios/compat")

holdfast_test(mesos_directory_test PROGRAM scenario_tests
  SOURCES mesos_directory_test.cc
  DEPS scenarios
  LIBS leveldb::leveldb nlohmann_json::nlohmann_json)

holdfast_test(elector_scenarios_test PROGRAM scenario_tests SOURCES elector_scenarios_test.cc DEPS scenarios)
holdfast_test(rare_scenarios_test PROGRAM scenario_tests
  SOURCES close_calls_test.cc rare_scenarios_test.cc DEPS scenarios)
holdfast_test(link_scenarios_test PROGRAM scenario_tests SOURCES link_scenarios_test.cc DEPS scenarios)
holdfast_test(durable_state_test PROGRAM scenario_tests SOURCES durable_state_test.cc DEPS scenarios)
holdfast_test(standby_test PROGRAM scenario_tests SOURCES standby_test.cc DEPS scenarios)
holdfast_test(member_scenarios_test PROGRAM scenario_tests
  SOURCES excuses_test.cc member_scenarios_test.cc DEPS scenarios)
holdfast_test(client_scenarios_test PROGRAM scenario_tests SOURCES client_scenarios_test.cc mesh_test.cc DEPS scenarios)
holdfast_test(rescue_property_test PROGRAM scenario_tests SOURCES rescue_property_test.cc DEPS scenarios)
holdfast_test(restore_scenarios_test PROGRAM scenario_tests SOURCES restore_scenarios_test.cc DEPS scenarios)
holdfast_test(wipes_test PROGRAM scenario_tests SOURCES wipes_test.cc DEPS scenarios)
holdfast_test(recovery_scenarios_test PROGRAM scenario_tests SOURCES recovery_scenarios_test.cc DEPS scenarios)
holdfast_test(catchup_cost_test PROGRAM scenario_tests SOURCES catchup_cost_test.cc DEPS scenarios)
holdfast_test(recovery_cost_test PROGRAM scenario_tests SOURCES recovery_cost_test.cc DEPS scenarios)

holdfast_test(damage_patterns_test PROGRAM scenario_tests SOURCES damage_patterns_test.cc DEPS scenarios)
holdfast_long_test(damage_patterns_test all_damage_patterns)
