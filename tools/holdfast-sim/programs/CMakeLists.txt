# The programs of the simulator.  They are a layer of their own, because the default run needs tools/testing.
add_library(holdfast_log_with_service OBJECT log_with_service.cc log_with_service.h)
target_link_libraries(holdfast_log_with_service PUBLIC holdfast::testing_services PRIVATE holdfast_warnings)
holdfast_include_parsed(holdfast_log_with_service common)

add_executable(holdfast-sim exec_command.cc exec_command.h main.cc)
target_link_libraries(holdfast-sim PRIVATE holdfast::sim_commands holdfast_log_with_service holdfast_warnings)

# What `./dev sim` builds, because it compiles much faster than holdfast-sim; not installed.
if(PROJECT_IS_TOP_LEVEL)
  add_executable(holdfast-run run_main.cc)
  target_link_libraries(holdfast-run PRIVATE holdfast::sim_cli holdfast_log_with_service holdfast_warnings)
endif()
