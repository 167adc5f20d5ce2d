# Sweeps over many machines that see one folder.
holdfast_layer(sim_farm PARSED tool
  HEADERS merge.h shard.h sweep.h
  SOURCES merge.cc merge_report.cc shard.cc sweep.cc
  DEPS sim_run
  LIBS fmt::fmt nlohmann_json::nlohmann_json)

holdfast_rest_is_for_developers()

holdfast_test(sim_farm_test PROGRAM simulator_tests
  SOURCES merge_test.cc shard_test.cc DEPS sim_farm LIBS rapidcheck rapidcheck_gtest)
