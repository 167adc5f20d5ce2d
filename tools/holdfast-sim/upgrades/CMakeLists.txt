holdfast_schedule_tests()

# The simulator and the model checker with earlier releases (scenarios/releases); not installed.
add_executable(holdfast-upgrades explore.cc explore.h main.cc)
target_link_libraries(holdfast-upgrades
  PRIVATE holdfast::releases holdfast::real_member holdfast::sim_commands holdfast_warnings)
add_dependencies(holdfast-upgrades release_plug_ins)
get_property(rows GLOBAL PROPERTY HOLDFAST_RELEASE_ROWS)
set_source_files_properties(main.cc PROPERTIES COMPILE_DEFINITIONS "HOLDFAST_RELEASE_ROWS=${rows}")

get_property(built GLOBAL PROPERTY HOLDFAST_RELEASES_BUILT)
foreach(version IN LISTS built)
  add_test(NAME upgrades_${version}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/upgrades_test.py $<TARGET_FILE:holdfast-upgrades> ${version})
  set_tests_properties(upgrades_${version} PROPERTIES LABELS sim TIMEOUT 900)
  holdfast_leave_to_night(upgrades upgrades_${version})
endforeach()
