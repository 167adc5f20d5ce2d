# A plain executable, which test_model_of_linux.py runs on Linux and under `holdfast-sim exec`.
if(HOLDFAST_HAS_PROGRAM)
  add_executable(linux_questions local_questions.cc runtime_questions.cc
    file_questions.cc fork_questions.cc linux_questions.cc process_questions.cc questions.h socket_questions.cc)
  target_link_libraries(linux_questions PRIVATE holdfast_warnings)
  target_compile_options(linux_questions PRIVATE -O0 -fno-sanitize=all)
  target_link_options(linux_questions PRIVATE -fno-sanitize=all)
  set_target_properties(linux_questions PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/test)
endif()
