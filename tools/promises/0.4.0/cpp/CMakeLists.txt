# Programs for what was new in release 0.4.0, as people wrote them.  They compile and run with every later release,
# UNCHANGED: no file of this folder is ever edited (docs/reference/compatibility.md).
cmake_minimum_required(VERSION 3.25)
project(holdfast_promises LANGUAGES CXX)
find_package(holdfast 0.4 REQUIRED COMPONENTS client serve testing)

add_executable(client client.cc expect.h)
target_link_libraries(client PRIVATE holdfast::client)

add_executable(service service.cc desk.h)
target_link_libraries(service PRIVATE holdfast::serve)

add_executable(service_client service_client.cc)
target_link_libraries(service_client PRIVATE holdfast::client)

add_executable(simulation simulation.cc)
target_link_libraries(simulation PRIVATE holdfast::testing)

add_executable(posix posix.cc)
target_link_libraries(posix PRIVATE holdfast::program)

# The test of a protocol has new flags, but no new names.
add_executable(calls ../../0.3.0/cpp/calls.cc)
target_link_libraries(calls PRIVATE holdfast::testing)
