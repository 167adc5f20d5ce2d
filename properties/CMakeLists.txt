# The list of all judges, and the set of them that watches one run.
holdfast_layer(properties
  HEADERS catalog.h judge_set.h impacts.h
  SOURCES catalog.cc judge_set.cc impacts.cc
  DEPS safety_judges client_judges liveness_judges)

holdfast_rest_is_for_developers()

add_subdirectory(tests)

holdfast_benchmark(judge_set_bench.cc)
