# What `holdfast-sim exec` starts (docs/test/servers.md).  It is a program of its own, because it needs the C library's
# malloc and replaces the functions of locks.
add_executable(holdfast-sim-exec check_command.cc check_command.h checks.cc checks.h client_pool.cc client_pool.h
  json_lines.cc json_lines.h main.cc placeholders.cc placeholders.h
  server_test.h servers.cc servers.h test_file.cc test_file.h)
target_link_libraries(holdfast-sim-exec PRIVATE holdfast::posix holdfast::real_client holdfast_toml holdfast_warnings)
target_compile_options(holdfast-sim-exec PRIVATE -O1)
target_link_options(holdfast-sim-exec PRIVATE LINKER:-z,now)
add_dependencies(holdfast-sim holdfast-sim-exec)
