# A replicated key-value store: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(kv LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS serve testing)

add_executable(kv main.cc kv.h)
target_link_libraries(kv PRIVATE holdfast::serve)

# Its simulation: ctest --test-dir build
add_executable(kv_test kv_test.cc first_release.h)
target_link_libraries(kv_test PRIVATE holdfast::testing)
enable_testing()
holdfast_discover_simulations(kv_test SEEDS 300 EXPLORE)
