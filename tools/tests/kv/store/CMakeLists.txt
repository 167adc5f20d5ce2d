# A replicated key-value store on an installed holdfast: cmake -S . -B build && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(kv LANGUAGES CXX)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
find_package(holdfast 0.2 REQUIRED COMPONENTS member testing)

add_executable(kv main.cc store.h)
target_link_libraries(kv PRIVATE holdfast::member)

# Its simulation: ctest --test-dir build
add_executable(store_test store_test.cc)
target_link_libraries(store_test PRIVATE holdfast::testing)
enable_testing()
holdfast_discover_simulations(store_test SEEDS 300 EXPLORE --budget append=2,compact=1,crash=1)
