# The list of all judges, and the set of them that watches one run.
holdfast_layer(properties
  HEADERS catalog.h judge_set.h impacts.h
    rules/backups.h rules/copies.h rules/damage.h rules/durable_state.h rules/link_bounds.h rules/reserved_rounds.h
    rules/resources.h rules/responses.h
  SOURCES catalog.cc judge_set.cc impacts.cc
    NEXT_UNIT rules/backups.cc rules/copies.cc rules/damage.cc rules/durable_state.cc rules/link_bounds.cc
    rules/resources.cc rules/responses.cc
  DEPS safety_judges client_judges liveness_judges)

holdfast_rest_is_for_developers()

add_subdirectory(tests)

holdfast_benchmark(judge_set_bench.cc)
