# One run from its plan to its verdict; plan files; shrinking.
holdfast_layer(scenarios
  HEADERS plan_file.h run.h shrink.h
  SOURCES plan_file.cc run.cc run_plan.cc shrink.cc
  DEPS cluster)

holdfast_rest_is_for_developers()

add_subdirectory(disk)
add_subdirectory(tests)
