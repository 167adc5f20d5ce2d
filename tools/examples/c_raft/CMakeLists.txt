# With an installed holdfast and libraft-dev: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(c_raft LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS testing)
# Unlike the shared library, the archive has the names of all functions, which stacks then show.
find_library(RAFT NAMES libraft.a raft REQUIRED)

add_executable(c_raft c_raft.cc raft_node.h raft_text.h)
target_link_libraries(c_raft PRIVATE holdfast::testing ${RAFT})
