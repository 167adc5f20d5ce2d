# Tests that play whole runs.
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

holdfast_test(mesos_directory_test
  SOURCES mesos_directory_test.cc
  DEPS scenarios
  LIBS leveldb::leveldb nlohmann_json::nlohmann_json)

holdfast_test(elector_scenarios_test SOURCES elector_scenarios_test.cc DEPS scenarios)
holdfast_test(rare_scenarios_test SOURCES close_calls_test.cc rare_scenarios_test.cc DEPS scenarios)
holdfast_test(standby_test SOURCES standby_test.cc DEPS scenarios)
holdfast_test(member_scenarios_test SOURCES excuses_test.cc member_scenarios_test.cc DEPS scenarios)
holdfast_test(client_scenarios_test SOURCES client_scenarios_test.cc mesh_test.cc DEPS scenarios)
holdfast_test(rescue_property_test SOURCES rescue_property_test.cc DEPS scenarios)
holdfast_test(wipes_test SOURCES wipes_test.cc DEPS scenarios)
holdfast_test(recovery_scenarios_test SOURCES recovery_scenarios_test.cc DEPS scenarios)
holdfast_long_test(recovery_scenarios_test recovery_triples)
holdfast_test(catchup_cost_test SOURCES catchup_cost_test.cc DEPS scenarios)
holdfast_test(recovery_cost_test SOURCES recovery_cost_test.cc DEPS scenarios)
