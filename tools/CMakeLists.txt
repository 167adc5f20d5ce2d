# With sanitizers these files compile a quarter faster at -Og, and simulations spend their time elsewhere.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_BUILD_TYPE STREQUAL "Debug")
  add_compile_options(-Og)
endif()

add_subdirectory(holdfast-sim)
add_subdirectory(testing)
# With sanitizers GCC warns about the code of <regex>.
if(TARGET holdfast-sim-exec AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_EXE_LINKER_FLAGS MATCHES "-fsanitize")
  set_source_files_properties(testing/exec/test_file.cc TARGET_DIRECTORY holdfast-sim-exec
    PROPERTIES COMPILE_OPTIONS -Wno-maybe-uninitialized)
endif()

# A member makes many small allocations that live for one batch, and the checker makes many to boot members.  jemalloc
# is faster at both.
holdfast_find_jemalloc(jemalloc)
if(PROJECT_IS_TOP_LEVEL)
  foreach(program holdfastd holdfast holdfast-sim holdfast-run holdfast-upgrades)
    if(TARGET ${program})
      target_link_libraries(${program} PRIVATE ${jemalloc})
    endif()
  endforeach()
endif()

if(NOT HOLDFAST_DAEMON)
  return()
endif()


# What man(1) and the shells know of the programs.
set(manual ${PROJECT_BINARY_DIR}/manual)
file(MAKE_DIRECTORY ${manual})
set(pages)
foreach(page holdfast.1 holdfastd.8 holdfast-sim.1)
  cmake_path(GET page STEM program)
  add_custom_command(
    OUTPUT ${manual}/${page}.gz ${manual}/${program} ${manual}/_${program} ${manual}/${program}.fish
    COMMAND ${program} --print-manual | gzip -9n > ${manual}/${page}.gz
    COMMAND ${program} --print-completion > ${manual}/${program}
    COMMAND ${program} --print-zsh-completion > ${manual}/_${program}
    COMMAND ${program} --print-fish-completion > ${manual}/${program}.fish
    DEPENDS ${program}
    VERBATIM
    COMMENT "Printing the manual of ${program}")
  list(APPEND pages ${manual}/${page}.gz)
endforeach()
add_custom_target(manuals ALL DEPENDS ${pages})

holdfast_rest_is_for_developers()

# What runs entry points of fuzzing in tests (holdfast_fuzz).
add_library(holdfast_mutate_main OBJECT fuzz/mutate_main.cc)
target_link_libraries(holdfast_mutate_main PRIVATE holdfast::env holdfast_warnings)

# What sanitizers would find in these they find in the others, and each takes several times as long with them:
# preset dev runs them with --long only.
set(once "")
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(once long)
endif()

add_subdirectory(bench)
add_subdirectory(lint)
add_subdirectory(mutants)
# Reports about the code of users name its lines.
add_compile_options(${HOLDFAST_WITH_LINES})
add_subdirectory(tests)
# Each topic of tests with a list of its own.
file(GLOB topics RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} tests/*/CMakeLists.txt)
foreach(topic IN LISTS topics)
  cmake_path(GET topic PARENT_PATH folder)
  add_subdirectory(${folder})
endforeach()
