# Which file has which points, for `run --toward`.
file(GLOB_RECURSE taking_points CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/protocol/*.cc ${PROJECT_SOURCE_DIR}/storage/*.cc)
list(FILTER taking_points EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$")
list(TRANSFORM taking_points PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE read_for_points)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/point_places.h
  COMMAND ${CMAKE_COMMAND} -D ROOT=${PROJECT_SOURCE_DIR} -D "FILES=${taking_points}"
          -D HEADER=${generated}/point_places.h -P ${CMAKE_CURRENT_SOURCE_DIR}/PointPlaces.cmake
  DEPENDS PointPlaces.cmake ${read_for_points}
  VERBATIM
  COMMENT "Finding the points")

# Many runs, and their summary for people and for CI.
holdfast_layer(sim_run PARSED tool
  HEADERS
    summary.h campaign.h date.h plan_scorer.h guide.h ledger.h past.h points.h quarantine.h report.h run.h seeds.h
    soak.h fault_coverage.h feature_coverage.h targets.h
  SOURCES
    summary.cc campaign.cc date.cc plan_scorer.cc guide.cc ledger.cc past.cc points.cc quarantine.cc report.cc
    report_text.cc run.cc run_report.cc seeds.cc soak.cc fault_coverage.cc targets.cc ${generated}/point_places.h
    # Includes the headers of the core.
    NEXT_UNIT feature_coverage.cc
  DEPS sim_explain
  LIBS fmt::fmt nlohmann_json::nlohmann_json)
target_include_directories(holdfast_sim_run PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(sim_run_test PROGRAM simulator_tests
  SOURCES guide_test.cc ledger_test.cc points_test.cc quarantine_test.cc DEPS sim_run)
