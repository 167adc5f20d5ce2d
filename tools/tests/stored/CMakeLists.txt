# Only the program of a service can read its state.
add_executable(stored_service service.cc desk.h seats.h)
target_link_libraries(stored_service PRIVATE holdfast::serve holdfast_warnings)
set_target_properties(stored_service PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
