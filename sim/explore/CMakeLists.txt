# The model checker's search.  It knows states and what can happen in each, and nothing of what they mean.
holdfast_layer(explore
  HEADERS automata.h bounds.h chooser.h cluster_space.h node_factory.h fair_run.h fingerprint.h hash_tables.h huge_pages.h life.h live_walk.h members.h program.h oracle.h replay_space.h search.h process_cache.h spending.h state_space.h system.h traces.h transitions.h typed_behaviour.h visited.h walk.h
          driver/exploration.h driver/model.h driver/shorten.h
  SOURCES automata.cc bounds.cc chooser.cc cluster_space.cc count_traces.cc fair_run.cc life.cc live_walk.cc members.cc replay_space.cc search.cc state_space.cc system.cc trace_space.cc visited.cc walk.cc
          driver/exploration.cc driver/shorten.cc
  DEPS env
  LIBS Boost::headers fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(explore_test PROGRAM checker_tests SOURCES bounds_test.cc search_test.cc walk_test.cc DEPS explore)
