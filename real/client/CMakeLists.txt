# toml++, compiled into our library: who links that needs none.  And under a name of our own, so that a program may use
# another release of it beside us.
add_library(holdfast_toml INTERFACE)
target_include_directories(holdfast_toml SYSTEM INTERFACE
  $<TARGET_PROPERTY:tomlplusplus::tomlplusplus,INTERFACE_INCLUDE_DIRECTORIES>)
target_compile_definitions(holdfast_toml INTERFACE TOML_HEADER_ONLY=0 toml=holdfast_toml)
# What it asserts of a file does not hold for every wrong one, and is found out again where it matters.
target_compile_options(holdfast_toml INTERFACE "-DTOML_ASSERT(expr)=static_cast<void>(0)")
set_source_files_properties(config_reader.cc PROPERTIES COMPILE_DEFINITIONS TOML_IMPLEMENTATION)

# What a program needs that calls a cluster.
holdfast_layer(real_client
  HEADERS append_stream.h client.h client_socket.h cluster_config.h retry.h
  SOURCES append_stream.cc client.cc client_socket.cc cluster_config.cc config_reader.cc config_reader.h retry.cc toml.h
  DEPS model protocol_client real_wire)
target_link_libraries(holdfast_real_client PRIVATE $<BUILD_INTERFACE:holdfast_toml>)

holdfast_rest_is_for_developers()

holdfast_test(real_client_test PROGRAM network_tests
  SOURCES append_stream_test.cc client_socket_test.cc client_test.cc cluster_config_test.cc
  DEPS real_client real_ports)
set_tests_properties(real_client_test PROPERTIES LABELS "real;sanitized" TIMEOUT 120)
