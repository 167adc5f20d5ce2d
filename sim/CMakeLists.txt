include(disk.cmake)

# A world in one thread: machines, links, virtual time, and what goes wrong.
holdfast_layer(sim
  HEADERS
    cast.h determinism.h event_queue.h event_record.h fault_budget.h faults.h fingerprint.h frame_lines.h
    keyed_random.h knobs.h observer.h options.h plan.h requests.h role.h schedule.h sim_clock.h
    sim_network.h sim_node.h step_loop.h streams.h text.h topology.h unaccounted_bench.h world.h world_counters.h
  SOURCES
    determinism.cc draw_options.cc event_record.cc fault_budget.cc faults.cc frame_lines.cc observer.cc options.cc
    plan.cc schedule.cc sim_clock.cc sim_network.cc sim_node.cc step_loop.cc streams.cc text.cc topology.cc world.cc
    world_counters.cc world_faults.cc world_lives.cc
  DEPS env link sim_disk
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(world_test APART
  SOURCES determinism_test.cc world_fault_test.cc world_link_test.cc world_test.cc
  DEPS sim)

# A world without its processes.
holdfast_test(sim_test
  SOURCES frame_lines_test.cc plan_test.cc sim_network_test.cc sim_parts_test.cc streams_test.cc
  DEPS sim
  LIBS rapidcheck rapidcheck_gtest)

holdfast_test(sim_conformance_test SOURCES port_conformance_test.cc DEPS sim env_conformance)

add_executable(world_bench EXCLUDE_FROM_ALL world_bench.cc)
target_link_libraries(world_bench PRIVATE holdfast::sim holdfast_warnings benchmark::benchmark)
