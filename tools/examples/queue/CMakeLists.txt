# A replicated job queue: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(queue LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS serve testing)

add_executable(queue main.cc queue.h)
target_link_libraries(queue PRIVATE holdfast::serve)

# Its simulation: ctest --test-dir build
add_executable(queue_test queue_test.cc)
target_link_libraries(queue_test PRIVATE holdfast::testing)
enable_testing()
holdfast_discover_simulations(queue_test SEEDS 300 EXPLORE)
