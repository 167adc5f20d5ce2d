# The model checker's commands, and its files.
holdfast_layer(sim_explore PARSED tool
  HEADERS bounds.h calibrate.h command.h estimate.h explorable.h guard.h log.h picture.h report.h resume.h schedule.h
    search.h watch.h
  SOURCES bounds.cc calibrate.cc estimate.cc explorable.cc guard.cc log.cc picture.cc report.cc resume.cc schedule.cc search.cc
    watch.cc
  DEPS sim_picture calibration log_explore real_trace
  LIBS fmt::fmt nlohmann_json::nlohmann_json)

holdfast_rest_is_for_developers()

holdfast_test(sim_explore_test PROGRAM simulator_tests
  SOURCES estimate_test.cc gaps_test.cc guard_test.cc watch_test.cc DEPS sim_explore)
target_compile_definitions(simulator_tests
  PRIVATE HOLDFAST_GAPS_DIR="${PROJECT_SOURCE_DIR}/scenarios/explore/gaps"
          HOLDFAST_MUTANTS_SCHEDULES_DIR="${PROJECT_SOURCE_DIR}/scenarios/explore/mutants")
