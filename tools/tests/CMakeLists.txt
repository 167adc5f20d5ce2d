# The programs, as people and scripts use them.
holdfast_schedule_tests()

# The clients of chaos.py.
add_executable(chaos_client chaos_client.cc)
target_link_libraries(chaos_client PRIVATE holdfast::commands holdfast_warnings)
set_target_properties(chaos_client PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)

# What chaos.py loads into members, also into those of other builds: so without sanitizers.
add_library(chaos_preload MODULE chaos_preload.cc)
target_link_libraries(chaos_preload PRIVATE holdfast_warnings ${CMAKE_DL_LIBS})
target_compile_options(chaos_preload PRIVATE -fno-sanitize=all)
target_link_options(chaos_preload PRIVATE -fno-sanitize=all)
set_target_properties(chaos_preload PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
add_dependencies(chaos_client chaos_preload)

foreach(case smoke untested features canary directory_sync_off mesos_rules replay decision_files usage kill crash soak)
  add_test(NAME sim_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim_program_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(sim_${case} PROPERTIES LABELS sim)
endforeach()

add_test(NAME sim_points
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim_program_test.py $<TARGET_FILE:holdfast-sim> points)
set_tests_properties(sim_points PROPERTIES LABELS "sim;${once}")

# Pages in a browser.  Debian's python3, because that is whose Selenium is there.
foreach(case small large explored usage)
  add_test(NAME picture_${case}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/picture_test.py $<TARGET_FILE:holdfast-sim> ${PROJECT_SOURCE_DIR} ${case})
  set_tests_properties(picture_${case} PROPERTIES LABELS "sim;${once}")
endforeach()
holdfast_leave_to_night(tools picture_large)

# All figures take a minute with sanitizers; calibration_test has the quick ones.
set(calibrate_cases names interrupt)
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  list(APPEND calibrate_cases figures)
endif()
foreach(case ${calibrate_cases})
  add_test(NAME calibrate_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/calibrate_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(calibrate_${case} PROPERTIES LABELS sim)
endforeach()

set(explore_cases violation schedule usage)
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  list(APPEND explore_cases clean limits liveness resume runs storage walks)
endif()
foreach(case ${explore_cases})
  add_test(NAME explore_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/explore_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(explore_${case} PROPERTIES LABELS sim)
endforeach()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  holdfast_leave_to_night(tools calibrate_figures explore_storage explore_walks)
endif()

foreach(case shrink foreign filters export diff debugger prompt)
  add_test(NAME sim_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim_story_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(sim_${case} PROPERTIES LABELS sim)
endforeach()
set_tests_properties(sim_shrink PROPERTIES LABELS "sim;${once}")

foreach(case commit past quarantine quarantine_files annotations files)
  add_test(NAME sim_ci_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim_ci_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(sim_ci_${case} PROPERTIES LABELS "sim;${once}")
endforeach()

foreach(case shards shrinking resume together refusals disk merging)
  add_test(NAME sim_farm_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim_farm_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(sim_farm_${case} PROPERTIES LABELS "sim;${once}")
endforeach()
holdfast_leave_to_night(tools sim_farm_resume sim_farm_together sim_farm_shrinking sim_farm_merging)

# Debian's python3, because that is whose YAML is there.
foreach(case github github_night kubernetes slurm_script)
  add_test(NAME ci_files_${case}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/ci_files_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(ci_files_${case} PROPERTIES LABELS "sim;${once}")
  holdfast_leave_to_night(tools ci_files_${case})
endforeach()

foreach(case wipes swarm)
  add_test(NAME slurm_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/slurm_test.py $<TARGET_FILE:holdfast-sim> ${case})
  set_tests_properties(slurm_${case} PROPERTIES LABELS long TIMEOUT 1800 RUN_SERIAL ON)
endforeach()

add_test(NAME capsules_current
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/timeouts_test.py $<TARGET_FILE:holdfast-sim> current)

# Builds a second simulator from a changed copy of the sources.
add_test(NAME capsules_longer
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/timeouts_test.py $<TARGET_FILE:holdfast-sim> longer)
set_tests_properties(capsules_longer PROPERTIES LABELS long TIMEOUT 1800 RUN_SERIAL ON)

add_test(NAME status_page
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/status_page_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(status_page PROPERTIES LABELS "real;${once}" TIMEOUT 600)

add_test(NAME package COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/package_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(package PROPERTIES LABELS "real;${once}")
holdfast_leave_to_night(installed package)

add_test(NAME chaos COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(chaos PROPERTIES LABELS real TIMEOUT 600)
holdfast_leave_to_night(tools chaos)

add_test(NAME releases COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/releases_test.py)
set_tests_properties(releases PROPERTIES LABELS "${once}")

# Debian's python3, because that is whose gRPC is there.
add_test(NAME grpc COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/grpc_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(grpc PROPERTIES LABELS real TIMEOUT 600)

# Compiled as people compile theirs, so without sanitizers.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  add_test(NAME examples
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/examples_test.py ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(examples PROPERTIES LABELS real TIMEOUT 600 PROCESSORS ${HOLDFAST_COMPUTING_SLOTS})
  foreach(case installed part part_built plain)
    add_test(NAME linking_${case}
      COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/linking_test.py ${case} ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
    set_tests_properties(linking_${case} PROPERTIES LABELS real TIMEOUT 900)
  endforeach()
  holdfast_leave_to_night(installed linking_installed linking_part linking_plain)
  # Compiles a client and all that it links.
  set_tests_properties(linking_part_built PROPERTIES LABELS long TIMEOUT 3600)
endif()

# A store with planted bugs, with the headers that users have; and the judge of its clients' history.
add_executable(example_kv kv/store/main.cc)
target_link_libraries(example_kv PRIVATE holdfast::member holdfast_warnings)
add_executable(check_history kv/check_history.cc)
target_link_libraries(check_history PRIVATE holdfast::testing_definition holdfast_warnings)
set_target_properties(example_kv check_history PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
add_test(NAME kv_processes
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/kv/processes_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} $<TARGET_FILE:example_kv>
          $<TARGET_FILE:check_history>)
set_tests_properties(kv_processes PROPERTIES LABELS real TIMEOUT 600)

foreach(case life refusals interrupted)
  add_test(NAME members_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/members_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(members_${case} PROPERTIES LABELS real TIMEOUT 600)
endforeach()

foreach(case reads moves)
  add_test(NAME listeners_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/listeners_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(listeners_${case} PROPERTIES LABELS real TIMEOUT 600)
endforeach()

add_test(NAME rescue
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/rescue_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(rescue PROPERTIES LABELS real TIMEOUT 600)

add_test(NAME versions COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/version_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(versions PROPERTIES LABELS "real;${once}")

add_test(NAME mistyped_command COMMAND holdfast apend x)
set_tests_properties(mistyped_command PROPERTIES
  LABELS "real;${once}"
  PASS_REGULAR_EXPRESSION "there is no command or flag 'apend'")

foreach(case backup bench crash crowds directories disk_low hand_over http imported logs old_copy one_low output recorded tail tls failover restart wiped first_start minority garbage garbage_flood watched wrong_configs)
  add_test(NAME cluster_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${case})
  set_tests_properties(cluster_${case} PROPERTIES LABELS real TIMEOUT 600)
endforeach()
set_tests_properties(cluster_output cluster_wrong_configs PROPERTIES LABELS "real;${once}")

add_test(NAME dev_cluster
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/dev_cluster_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(dev_cluster PROPERTIES LABELS "real;${once}" TIMEOUT 600)

# A protocol of a user's own.
add_executable(primary_backup ${PROJECT_SOURCE_DIR}/tools/examples/primary_backup/primary_backup.cc)
target_link_libraries(primary_backup PRIVATE holdfast::testing holdfast_warnings)
set_target_properties(primary_backup PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
foreach(case passes finds refuses)
  add_test(NAME own_protocol_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/protocols/own_protocol_test.py $<TARGET_FILE:primary_backup> ${case})
  set_tests_properties(own_protocol_${case} PROPERTIES LABELS sim ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR})
endforeach()

# The simulation of that store, built as users build theirs.
add_executable(kv_store_test kv/store/store_test.cc)
target_link_libraries(kv_store_test PRIVATE holdfast::testing holdfast_warnings)
set_target_properties(kv_store_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
set(cases bugs recipes refusals)
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  list(APPEND cases installed)
endif()
foreach(case IN LISTS cases)
  add_test(NAME state_machine_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/kv/state_machine_test.py $<TARGET_FILE:kv_store_test> ${case})
  set_tests_properties(state_machine_${case} PROPERTIES
    LABELS sim TIMEOUT 900 ENVIRONMENT PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR})
endforeach()
if(installed IN_LIST cases)
  holdfast_leave_to_night(installed state_machine_installed)
endif()
