holdfast_schedule_tests()

# The simulator and the model checker with the previous release (scenarios/releases); not installed.
add_executable(holdfast-upgrades explore.cc explore.h main.cc)
target_link_libraries(holdfast-upgrades PRIVATE holdfast::releases holdfast::sim_commands holdfast_warnings)
get_property(version GLOBAL PROPERTY HOLDFAST_RELEASE_VERSION)
get_property(commit GLOBAL PROPERTY HOLDFAST_RELEASE_COMMIT)
set_source_files_properties(main.cc PROPERTIES
  COMPILE_DEFINITIONS "HOLDFAST_RELEASE_VERSION=\"${version}\";HOLDFAST_RELEASE_COMMIT=\"${commit}\"")

if(TARGET holdfast_release_plug_in)
  add_dependencies(holdfast-upgrades holdfast_release_plug_in)
  add_test(NAME upgrades
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/upgrades_test.py $<TARGET_FILE:holdfast-upgrades> ${version})
  set_tests_properties(upgrades PROPERTIES LABELS sim TIMEOUT 900)
  holdfast_leave_to_night(upgrades upgrades)
endif()
