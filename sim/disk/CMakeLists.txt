# The simulated disk: files in memory, which lose power.
holdfast_layer(sim_disk
  HEADERS change_order.h disk_options.h disk_threads.h file_system.h sim_disk.h sim_files.h
  SOURCES condition_variable_hook.cc disk_options.cc disk_threads.cc file_system.cc power_loss.cc sim_disk.cc sim_files.cc
  DEPS env fiber
  LIBS ${CMAKE_DL_LIBS})
# A libleveldb.so, where one is linked instead of the archive, must find our definitions (condition_variable_hook.cc).
target_link_options(holdfast_sim_disk INTERFACE
  "LINKER:--export-dynamic-symbol=_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"
  "LINKER:--export-dynamic-symbol=pthread_mutex_lock")

holdfast_rest_is_for_developers()

holdfast_test(sim_disk_test PROGRAM world_tests
  SOURCES disk_host_fixture.h file_system_model_test.cc file_system_test.cc sim_disk_test.cc sim_files_test.cc
  DEPS sim_disk LIBS rapidcheck rapidcheck_gtest)
