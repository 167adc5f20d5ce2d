# Innermost first.
add_subdirectory(base)
add_subdirectory(picture)
add_subdirectory(explore)
add_subdirectory(explain)
add_subdirectory(run)
add_subdirectory(farm)
add_subdirectory(recorded)

# The command line, with the commands run, replay, shrink and list.
holdfast_layer(sim_cli PARSED tool
  HEADERS cli.h cli_replay.h cli_run.h commit.h flags.h guarantees.h list.h
  SOURCES cli.cc cli_replay.cc cli_run.cc commit.cc flags.cc guarantees.cc list.cc list_json.cc
  DEPS sim_run
  LIBS fmt::fmt $<BUILD_INTERFACE:CLI11::CLI11> nlohmann_json::nlohmann_json)

# All other commands.
holdfast_layer(sim_commands PARSED tool
  HEADERS cli_explore.h cli_farm.h commands.h
  SOURCES cli_explore.cc cli_farm.cc commands.cc
  DEPS sim_cli sim_explore sim_farm sim_recorded)

add_subdirectory(programs)

holdfast_rest_is_for_developers()

add_subdirectory(upgrades)

holdfast_test(sim_cli_test PROGRAM simulator_tests SOURCES commit_test.cc DEPS sim_cli)
