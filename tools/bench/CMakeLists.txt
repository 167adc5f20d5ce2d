holdfast_schedule_tests()

# ./dev bench
get_property(micro_benchmarks GLOBAL PROPERTY HOLDFAST_BENCHMARKS)
add_executable(holdfast-bench holdfast_bench.cc workload.cc workload.h heap.h ${micro_benchmarks})
target_link_libraries(holdfast-bench PRIVATE holdfast::tool_common holdfast::scenarios holdfast::codec holdfast::storage
  holdfast_warnings benchmark::benchmark)

# The filter leaves out the sizes from 10,000 to 99,999, which only repeat a benchmark with more work.
add_test(NAME benchmarks COMMAND holdfast-bench --once "--benchmark_filter=-/[0-9]{5}(/|$)")
set_tests_properties(benchmarks PROPERTIES LABELS "${once}" TIMEOUT 120)

# For limits.py.
add_executable(made-up-backup EXCLUDE_FROM_ALL made_up_backup.cc)
target_link_libraries(made-up-backup PRIVATE holdfast::real_backup holdfast_warnings)

if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_test(NAME spin
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/spin.py $<TARGET_FILE:holdfast-sim>)
  set_tests_properties(spin PROPERTIES LABELS long RUN_SERIAL ON)
endif()

# The loads on peers of tools/bench/peers/peers.py, where Debian's libnghttp2-dev,
# libzookeeper-st-dev, libraft-dev and libuv1-dev are there.
find_library(NGHTTP2 nghttp2)
find_path(NGHTTP2_INCLUDE nghttp2/nghttp2.h)
find_library(ZOOKEEPER zookeeper_st)
find_path(ZOOKEEPER_INCLUDE zookeeper/zookeeper.h)
find_library(RAFT raft)
find_library(UV uv)
find_path(RAFT_INCLUDE raft/uv.h)

function(holdfast_peer_program name source)
  add_executable(${name} EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${name} PRIVATE holdfast::env holdfast_warnings ${ARGN})
endfunction()

holdfast_peer_program(bare-server peers/bare_server.cc)
holdfast_peer_program(raft-load peers/raft_load.cc)
holdfast_peer_program(nats-load peers/nats_load.cc)
if(NGHTTP2 AND NGHTTP2_INCLUDE)
  holdfast_peer_program(grpc-load peers/grpc_load.cc ${NGHTTP2} holdfast::real_ports)
endif()
if(ZOOKEEPER AND ZOOKEEPER_INCLUDE)
  holdfast_peer_program(zookeeper-load peers/zookeeper_load.cc ${ZOOKEEPER})
endif()
if(RAFT AND UV AND RAFT_INCLUDE)
  holdfast_peer_program(raft-server peers/raft_server.cc ${RAFT} ${UV} Threads::Threads)
endif()
