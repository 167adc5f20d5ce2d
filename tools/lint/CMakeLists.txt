holdfast_schedule_tests()

# The checks are run by ./dev check; here is the proof that they find what they are for.
add_test(NAME lint_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
add_test(NAME dev_test COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/dev_test.py)
# They run no program of ours.
set_tests_properties(lint_test dev_test PROPERTIES LABELS "${once}")
holdfast_leave_to_night(tools lint_test)
