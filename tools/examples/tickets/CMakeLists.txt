# The smallest replicated service: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(tickets LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS serve testing)

add_executable(tickets main.cc tickets.h)
target_link_libraries(tickets PRIVATE holdfast::serve)

# Its simulation: ctest --test-dir build
add_executable(tickets_test tickets_test.cc)
target_link_libraries(tickets_test PRIVATE holdfast::testing)
enable_testing()
holdfast_discover_simulations(tickets_test SEEDS 300 EXPLORE)
