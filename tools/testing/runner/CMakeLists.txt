# The simulator's commands and runs, for users' state machines and protocols.
holdfast_layer(sim_own PARSED tool
  HEADERS allocation_hook.h child_command.h explore.h explore_report.h guard.h numbering.h plays.h program.h
    protocol_program.h protocol_subject.h simulations.h stack.h system_calls.h
  SOURCES
    child_command.cc
    explore_machine.cc explore_protocol.cc explore_report.cc numbering.cc plays.cc program.cc protocol_program.cc
    protocol_subject.cc simulations.cc stack.cc system_calls.cc
    # Replaces functions of the C library, so the linker takes it for every program that calls one of them.
    NEXT_UNIT guard.cc
  DEPS sim_commands testing_machines testing_services testing_checker protocols
  LIBS fmt::fmt nlohmann_json::nlohmann_json ${CMAKE_DL_LIBS})

# The names of the system calls, from the headers of the system.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -dM -E -include sys/syscall.h -x c++ /dev/null
  OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "#define SYS_[a-z0-9_]+" calls "${macros}")
list(SORT calls)
list(TRANSFORM calls REPLACE "#define SYS_(.*)" "{SYS_\\1, \"\\1\"},")
list(JOIN calls "\n" calls)
file(CONFIGURE OUTPUT names/system_call_names.inc CONTENT "${calls}\n")
target_include_directories(holdfast_sim_own PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/names)

holdfast_rest_is_for_developers()
holdfast_schedule_tests()

holdfast_test(sim_own_explore_test PROGRAM testing_tests SOURCES explore_test.cc DEPS sim_own)

foreach(case bugs exhausts)
  add_test(NAME explore_store_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/explore_store_test.py $<TARGET_FILE:kv_store_test> ${case})
endforeach()
set_tests_properties(explore_store_bugs PROPERTIES LABELS sim TIMEOUT 900)
set_tests_properties(explore_store_exhausts PROPERTIES LABELS long TIMEOUT 3600)
