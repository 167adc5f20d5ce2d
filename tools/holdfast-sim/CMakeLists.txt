# Runs spend their time below these folders, which compile a quarter faster so.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_options(-O1)
endif()

# Innermost first.
add_subdirectory(base)
add_subdirectory(picture)
add_subdirectory(explore)
add_subdirectory(explain)
add_subdirectory(run)
add_subdirectory(farm)

# The command line of the simulator.
holdfast_layer(sim_cli PARSED tool
  HEADERS cli.h cli_explore.h cli_farm.h commands.h commit.h flags.h list.h
  SOURCES cli.cc cli_explore.cc cli_farm.cc commands.cc commit.cc flags.cc list.cc list_json.cc
  DEPS sim_farm
  LIBS fmt::fmt $<BUILD_INTERFACE:CLI11::CLI11> nlohmann_json::nlohmann_json)

add_subdirectory(upgrades)

add_executable(holdfast-sim main.cc)
target_link_libraries(holdfast-sim PRIVATE holdfast::sim_cli holdfast_warnings)

holdfast_test(sim_cli_test SOURCES commit_test.cc DEPS sim_cli)
