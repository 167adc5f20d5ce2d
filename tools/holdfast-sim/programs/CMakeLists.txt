add_executable(holdfast-sim exec_command.cc exec_command.h main.cc)
target_link_libraries(holdfast-sim PRIVATE holdfast::sim_commands holdfast_log_with_service holdfast_warnings)

# What `./dev sim` builds, because it compiles much faster than holdfast-sim; not installed.
if(PROJECT_IS_TOP_LEVEL)
  add_executable(holdfast-run run_main.cc)
  target_link_libraries(holdfast-run PRIVATE holdfast::sim_cli holdfast_log_with_service holdfast_warnings)
endif()
