# With an installed holdfast: cmake -S . -B build && cmake --build build && ctest --test-dir build
cmake_minimum_required(VERSION 4.4)
project(primary_backup LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS testing)

add_executable(primary_backup primary_backup.cc)
target_link_libraries(primary_backup PRIVATE holdfast::testing)

enable_testing()
add_test(NAME seeds COMMAND primary_backup run --seeds 300)
add_test(NAME schedules COMMAND primary_backup explore)
