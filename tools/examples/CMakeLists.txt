# Programs that use an installed holdfast: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(holdfast_examples LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS client member)

# From outside: a client of a running cluster.
add_executable(copy_lines copy_lines.cc)
target_link_libraries(copy_lines PRIVATE holdfast::client)

# From inside: a program that is a member itself.
add_executable(replicated_sum replicated_sum.cc)
target_link_libraries(replicated_sum PRIVATE holdfast::member)
