# The library holdfast::testing.  Users include these headers as <holdfast/testing/...>.
set(public gtest.h protocol.h rapidcheck.h simulation.h)
# What those include, beside the layer testing_definition.
list(APPEND public runner/plays.h runner/program.h runner/protocol_program.h)
if(HOLDFAST_HAS_PROGRAM)
  list(APPEND public program.h posix/durability.h posix/left_out.h posix/program.h)
endif()
list(TRANSFORM public PREPEND tools/testing/)
set_property(GLOBAL PROPERTY HOLDFAST_TESTING_HEADERS ${public} sim/plan/faults.h sim/plan/role.h sim/plan/topology.h
  scenarios/subjects/protocols/protocol.h scenarios/subjects/services/simulation.h)

add_subdirectory(runner)
if(HOLDFAST_HAS_PROGRAM)
  add_subdirectory(posix)
  add_subdirectory(exec)
endif()

holdfast_rest_is_for_developers()

holdfast_test(simulation_test PROGRAM testing_tests
  SOURCES simulation_test.cc DEPS sim_own LIBS rapidcheck rapidcheck_gtest)
# simulation_test expects its own lines in the reports of crashes, and the preset fast records no lines.  The
# precompiled header cannot be used with another level of debug information.
target_compile_options(testing_tests PRIVATE -g1)
set_target_properties(testing_tests PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
