# The previous release beside today's code (docs/internals/upgrades.md).

# The folder `adapter` is written for this release.
set(version 0.4.0)
set(commit adbd122a)
set_property(GLOBAL PROPERTY HOLDFAST_RELEASE_VERSION ${version})
set_property(GLOBAL PROPERTY HOLDFAST_RELEASE_COMMIT ${commit})

holdfast_layer(releases
  HEADERS mixed_node_factory.h plug.h plugged_ports.h release.h situations.h upgrades.h
  SOURCES mixed_node_factory.cc release.cc situations.cc upgrades.cc
  DEPS scenarios log_explore
  LIBS ${CMAKE_DL_LIBS})

# The sources of the commit go into `tree`, once.
set(tree ${PROJECT_BINARY_DIR}/releases/${commit})
if(NOT EXISTS ${tree})
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/releases)
  # Not from a subfolder: a copy of the sources may lie inside the clone.
  set(git git -c safe.directory=${PROJECT_SOURCE_DIR})
  execute_process(COMMAND ${git} -C ${PROJECT_SOURCE_DIR} rev-parse --show-toplevel
    OUTPUT_VARIABLE top OUTPUT_STRIP_TRAILING_WHITESPACE RESULT_VARIABLE failed ERROR_QUIET)
  if(NOT failed)
    execute_process(COMMAND ${git} -C ${top} archive --output ${tree}.tar ${commit}
      RESULT_VARIABLE failed ERROR_QUIET)
  endif()
  if(NOT failed)
    file(ARCHIVE_EXTRACT INPUT ${tree}.tar DESTINATION ${tree}.new)
    file(RENAME ${tree}.new ${tree})
  endif()
  file(REMOVE ${tree}.tar)
endif()

if(EXISTS ${tree})
  add_subdirectory(adapter)
else()
  message(WARNING "Upgrades from ${version} are not tested: commit ${commit} is not in the history of "
    "${PROJECT_SOURCE_DIR}. Use a full clone, or run `git fetch --unshallow`; then run cmake again.")
endif()
