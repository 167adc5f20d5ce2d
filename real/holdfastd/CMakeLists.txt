# The daemon, which is real/daemon with a command line.  holdfast::serve is the same library.
holdfast_layer(daemon PARSED tool
  HEADERS command_line.h replay_backup.h
  SOURCES command_line.cc replay_backup.cc serve.cc
  DEPS tool_common real_daemon real_grpc
  LIBS $<BUILD_INTERFACE:CLI11::CLI11>)

if(HOLDFAST_DAEMON)
  add_executable(holdfastd main.cc)
  target_link_libraries(holdfastd PRIVATE holdfast::daemon absl::synchronization holdfast_warnings)
endif()
