# Programs as people wrote them for release 0.2.0.  They compile and run with every later release, UNCHANGED: no file of
# this folder is ever edited, whatever moves or gets another name (docs/testing.md).
cmake_minimum_required(VERSION 3.25)
project(holdfast_promises LANGUAGES CXX)
find_package(holdfast 0.2 REQUIRED COMPONENTS client member testing)
find_package(GTest REQUIRED)
find_package(rapidcheck REQUIRED)

add_executable(client client.cc)
target_link_libraries(client PRIVATE holdfast::client)

add_executable(member member.cc list.h)
target_link_libraries(member PRIVATE holdfast::member)

add_executable(machine machine.cc simulations.h)
target_link_libraries(machine PRIVATE holdfast::testing)

add_executable(protocol protocol.cc)
target_link_libraries(protocol PRIVATE holdfast::testing)

add_executable(frameworks frameworks.cc)
target_link_libraries(frameworks PRIVATE holdfast::testing GTest::gtest_main rapidcheck)

enable_testing()
holdfast_discover_simulations(machine SEEDS 3 KEPT written/machine EXPLORE --budget append=1)
