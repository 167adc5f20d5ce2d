holdfast_schedule_tests()

# What the model checker certifies holds for the sources as they are.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_test(NAME certificates
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/certificates.py --quick $<TARGET_FILE:holdfast-sim>)
  add_test(NAME certificates_all
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/certificates.py $<TARGET_FILE:holdfast-sim>)
  set_tests_properties(certificates PROPERTIES LABELS sim)
  set_tests_properties(certificates_all PROPERTIES LABELS long TIMEOUT 3600)
endif()

add_test(NAME drawn_mutants COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/draw_test.py)
add_test(NAME mutant_hunt COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/hunt_test.py)
add_test(NAME switched_build COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/switched_build_test.py)
add_test(NAME line_coverage COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/line_coverage_test.py)
