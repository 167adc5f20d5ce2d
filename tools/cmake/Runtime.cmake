# A compiler that is newer than the system's has its own libstdc++, which the system's loader may not know, and which
# other machines lack.  HOLDFAST_RUNTIME is then that file.  The build folder has it where the packages do.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so.6
  OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
file(REAL_PATH ${runtime} runtime)
if(EXISTS ${runtime} AND NOT runtime MATCHES "^(/usr)?/lib")
  set(HOLDFAST_RUNTIME ${runtime})
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/libexec/holdfast)
  file(CREATE_LINK ${runtime} ${PROJECT_BINARY_DIR}/libexec/holdfast/libstdc++.so.6 SYMBOLIC)
  list(APPEND CMAKE_BUILD_RPATH ${PROJECT_BINARY_DIR}/libexec/holdfast)
endif()
