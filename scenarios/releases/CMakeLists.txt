# Earlier releases beside today's code (docs/internals/upgrades.md).

# Every release, as VERSION=COMMIT.  The folder VERSION says how its core is built, and the
# folder `adapter` has what all of them need.
set(releases
  0.1.0=4e87213
  0.2.0=05fd93a
  0.3.0=4c640f9)

holdfast_layer(releases
  HEADERS mixed_node_factory.h plug.h plugged_ports.h release.h upgrades.h
  SOURCES mixed_node_factory.cc release.cc upgrades.cc
  DEPS scenarios log_explore
  LIBS ${CMAKE_DL_LIBS})

# The archive that programs link is not made for shared objects.
find_library(HOLDFAST_LEVELDB_SHARED libleveldb.so REQUIRED)

# Puts the sources of a commit into `tree`, once.  Leaves it out if this clone lacks the commit.
function(holdfast_release_sources commit tree)
  if(EXISTS ${tree})
    return()
  endif()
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
endfunction()

# Generates the release's code for its records and frames, and lists it in `schemas`.
macro(holdfast_release_schemas)
  set(schemas)
  foreach(schema log wire)
    list(APPEND schemas ${CMAKE_CURRENT_BINARY_DIR}/protocol/codec/${schema}.pb.cc)
  endforeach()
  list(TRANSFORM schemas REPLACE "cc$" h OUTPUT_VARIABLE schema_headers)
  add_custom_command(OUTPUT ${schemas} ${schema_headers}
    COMMAND protobuf::protoc -I . --cpp_out=${CMAKE_CURRENT_BINARY_DIR}
            protocol/codec/log.proto protocol/codec/wire.proto
    WORKING_DIRECTORY ${tree}
    VERBATIM)
  set_source_files_properties(${schemas} PROPERTIES HEADER_FILE_ONLY ON)
endmacro()

# holdfast_release_unit(<name> <source of the release>...)
# Adds one translation unit with all these sources to `units`: most of a source's cost is its headers.
function(holdfast_release_unit name)
  list(TRANSFORM ARGN REPLACE "(.+)" "#include <\\1>\n" OUTPUT_VARIABLE lines)
  string(JOIN "" text ${lines})
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/release_${name}.cc)
  file(CONFIGURE OUTPUT ${unit} CONTENT "${text}")
  set_source_files_properties(${unit} PROPERTIES COMPILE_OPTIONS -w)
  set(units ${units} ${unit} PARENT_SCOPE)
endfunction()

set(adapter adapter/files.h adapter/listed_member.h adapter/member.h adapter/node_factory.h
  adapter/node_factory_source.h adapter/world_ports.h)
list(TRANSFORM adapter PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)

# holdfast_release_plug_in(<source>...), in the folder of a release: makes ${plug_in}.
# Sources include the release's headers as <protocol/node.h>.  Nothing but the entry is exported.
function(holdfast_release_plug_in)
  add_library(${plug_in} MODULE ${ARGN} ${adapter})
  target_include_directories(${plug_in} SYSTEM PRIVATE ${tree} ${CMAKE_CURRENT_BINARY_DIR} ${HOLDFAST_XXHASH_INCLUDE})
  target_include_directories(${plug_in} PRIVATE ${PROJECT_BINARY_DIR}/releases/include)
  target_compile_options(${plug_in} PRIVATE
    $<TARGET_PROPERTY:holdfast_warnings,INTERFACE_COMPILE_OPTIONS> -O1 -ffile-prefix-map=${tree}/=${version}/)
  target_link_libraries(${plug_in} PRIVATE Boost::context tl::expected
    protobuf::libprotobuf-lite ${HOLDFAST_LEVELDB_SHARED})
  target_link_options(${plug_in} PRIVATE LINKER:--exclude-libs,ALL)
  set_target_properties(${plug_in} PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON CXX_CLANG_TIDY ""
    PREFIX "" OUTPUT_NAME ${version} LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/releases)
endfunction()

# Of today's sources a plug-in sees this folder only, so that it cannot include a header of the wrong age.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/releases/include/scenarios)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_BINARY_DIR}/releases/include/scenarios/releases SYMBOLIC)

add_custom_target(release_plug_ins)
set(rows "")
foreach(release IN LISTS releases)
  string(REPLACE "=" ";" release ${release})
  list(GET release 0 version)
  list(GET release 1 commit)
  string(APPEND rows "{\"${version}\",\"${commit}\"},")
  set(tree ${PROJECT_BINARY_DIR}/releases/${commit})
  set(plug_in holdfast_release_${version})
  holdfast_release_sources(${commit} ${tree})
  if(EXISTS ${tree})
    add_subdirectory(${version})
    add_dependencies(release_plug_ins ${plug_in})
    set_property(GLOBAL APPEND PROPERTY HOLDFAST_RELEASES_BUILT ${version})
  else()
    message(WARNING "Upgrades from ${version} are not tested: commit ${commit} is not in the history of "
      "${PROJECT_SOURCE_DIR}. Use a full clone, or run `git fetch --unshallow`; then run cmake again.")
  endif()
endforeach()
set_property(GLOBAL PROPERTY HOLDFAST_RELEASE_ROWS "${rows}")
