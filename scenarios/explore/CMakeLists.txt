# The log under the checker: members whose every schedule is explored.
holdfast_layer(log_explore
  HEADERS disk_image.h exploration.h explored_store.h file_store.h log_node_factory.h log_oracle.h machine.h storage_check.h
          store_trace.h trial.h voting_memory.h
  SOURCES configurations.cc disk_image.cc exploration.cc file_store.cc log_node_factory.cc log_oracle.cc machine.cc
          storage_check.cc store_trace.cc trial.cc voting_memory.cc
  DEPS env explore fiber protocol storage sim properties run_plan
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(log_explore_test PROGRAM checker_tests
  SOURCES engines_test.cc oracle_test.cc audits_test.cc shorten_test.cc
          moved_copy_test.cc storage_check_test.cc trial_test.cc DEPS log_explore)
holdfast_leave_cases_to_night(tools log_explore_test
  */Engines.*/pieces */Engines.*/connections_crashes_and_wipes */Engines.*/two_lists */Engines.*/grow
  Audits.OfTheLogWithWhatTakesManyWaits Shorten.AWalkBecomesAsShortAsTheShortest)
