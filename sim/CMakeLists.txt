# A world in one thread: machines, links, virtual time, and what goes wrong.
holdfast_layer(sim
  HEADERS node_factory.h determinism.h event_queue.h event_record.h fault_budget.h fingerprint.h observer.h requests.h
    sim_clock.h sim_node.h time_watch.h toy_node_factory.h unaccounted_bench.h world.h world_counters.h
    event_recorder.h fault_injector.h world_machine.h world_queue.h
  SOURCES determinism.cc event_record.cc fault_budget.cc observer.cc sim_clock.cc sim_node.cc world.cc
    event_recorder.cc fault_injector.cc world_counters.cc world_machine.cc
  DEPS env link sim_disk sim_plan sim_network
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(world_test PROGRAM world_tests
  SOURCES determinism_test.cc names_for_test.h world_fault_test.cc world_link_test.cc world_test.cc
  DEPS sim)

# A world without its processes.
holdfast_test(sim_test PROGRAM world_tests
  SOURCES sim_non_voter_network_test.cc plan_test.cc sim_network_test.cc sim_parts_test.cc streams_test.cc
  DEPS sim
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(sim_conformance_test PROGRAM world_tests
  SOURCES port_conformance_test.cc ${PROJECT_SOURCE_DIR}/protocol/env/conformance/port_conformance.h
  DEPS sim env_conformance)

holdfast_benchmark(world_bench.cc)
