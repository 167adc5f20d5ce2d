# With an installed holdfast: cmake -S . -B build && cmake --build build && ctest --test-dir build
cmake_minimum_required(VERSION 4.4)
project(list_server LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS testing)

add_executable(list_server list_server.cc lists.h)
target_link_libraries(list_server PRIVATE holdfast::program)
target_compile_options(list_server PRIVATE -O1 -g)

enable_testing()
add_test(NAME seeds COMMAND list_server run --seeds 300)
