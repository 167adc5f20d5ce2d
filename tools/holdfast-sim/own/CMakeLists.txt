# The model checker's command, for users' own state machines.
holdfast_layer(sim_own_explore TOGETHER
  HEADERS explore.h explore_flags.h explore_report.h explore_schedule.h
  SOURCES explore.cc explore_flags.cc explore_report.cc explore_schedule.cc
  DEPS sim_explore guest_explore
  LIBS fmt::fmt)

# The simulator's commands and runs, for users' own state machines.
holdfast_layer(sim_own TOGETHER
  HEADERS guard.h offer.h plays.h program.h stack.h
  SOURCES guard.cc offer.cc plays.cc program.cc stack.cc
  DEPS sim_cli sim_own_explore guests
  LIBS fmt::fmt ${CMAKE_DL_LIBS})

holdfast_test(sim_own_explore_test SOURCES explore_test.cc DEPS sim_own_explore)

foreach(case bugs exhausts)
  add_test(NAME explore_store_${case}
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/explore_store_test.py $<TARGET_FILE:kv_store_test> ${case})
endforeach()
set_tests_properties(explore_store_bugs PROPERTIES LABELS sim TIMEOUT 900)
set_tests_properties(explore_store_exhausts PROPERTIES LABELS long TIMEOUT 3600)
