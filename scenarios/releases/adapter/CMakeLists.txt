# The plug-in: the core and the store of the release in `tree`.

# The archive that programs link is not made for shared objects.
find_library(HOLDFAST_LEVELDB_SHARED libleveldb.so REQUIRED)

set(schemas protocol/codec/log.pb.cc protocol/codec/wire.pb.cc)
list(TRANSFORM schemas PREPEND ${CMAKE_CURRENT_BINARY_DIR}/ OUTPUT_VARIABLE generated)
list(TRANSFORM generated REPLACE "cc$" h OUTPUT_VARIABLE generated_headers)
add_custom_command(OUTPUT ${generated} ${generated_headers}
  COMMAND protobuf::protoc -I . --cpp_out=${CMAKE_CURRENT_BINARY_DIR}
          protocol/codec/log.proto protocol/codec/wire.proto
  WORKING_DIRECTORY ${tree}
  VERBATIM)
set_source_files_properties(${generated} PROPERTIES HEADER_FILE_ONLY ON)

# holdfast_release_unit(<name> <source of the release>...)
# Adds one translation unit with all these sources to `units`: most of a source's cost is its headers.
function(holdfast_release_unit name)
  list(FILTER ARGN EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$|/host\\.cc|own_files|inspect_report|memory_store|rescue|survivor")
  list(TRANSFORM ARGN REPLACE "(.+)" "#include <\\1>\n" OUTPUT_VARIABLE lines)
  string(JOIN "" text ${lines})
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/release_${name}.cc)
  file(CONFIGURE OUTPUT ${unit} CONTENT "${text}")
  set_source_files_properties(${unit} PROPERTIES COMPILE_OPTIONS -w)
  set(units ${units} ${unit} PARENT_SCOPE)
endfunction()

set(patterns env/*.cc fiber/*.cc model/*.cc replica/*.cc paxos/*.cc recovery/*.cc members/*.cc *.cc)
list(TRANSFORM patterns PREPEND ${tree}/protocol/)
file(GLOB core RELATIVE ${tree} ${patterns})
file(GLOB store RELATIVE ${tree} ${tree}/protocol/codec/*.cc ${tree}/storage/*.cc)
file(GLOB repair RELATIVE ${tree} ${tree}/storage/repair/*.cc)
file(GLOB files RELATIVE ${tree} ${tree}/storage/files/*.cc)
list(REMOVE_ITEM store storage/inspect.cc)

set(units)
holdfast_release_unit(core ${core} scenarios/cluster/application.cc scenarios/cluster/foreign_frames.cc
  sim/network/sim_non_voter_network.cc)
holdfast_release_unit(store ${schemas} ${store} scenarios/explore/disk_image.cc scenarios/explore/store_trace.cc)
# These two are apart, because their private names collide with those of the store.
holdfast_release_unit(repair ${repair} storage/inspect.cc)
holdfast_release_unit(files ${files})

# Of today's sources the plug-in sees the folder above only, so that it cannot include a header of the wrong age.
set(own ${PROJECT_BINARY_DIR}/releases/include)
file(MAKE_DIRECTORY ${own}/scenarios)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/scenarios/releases ${own}/scenarios/releases SYMBOLIC)

# Sources include the release's headers as <protocol/node.h>.  Nothing but the entry is exported.
add_library(holdfast_release_plug_in MODULE
  files.h member.cc node_factory.h notebook_ports.h world_ports.h ${units} ${generated})
set_source_files_properties(member.cc PROPERTIES COMPILE_OPTIONS -fno-access-control)
target_include_directories(holdfast_release_plug_in
  SYSTEM PRIVATE ${tree} ${CMAKE_CURRENT_BINARY_DIR} ${HOLDFAST_XXHASH_INCLUDE})
target_include_directories(holdfast_release_plug_in PRIVATE ${own})
target_compile_options(holdfast_release_plug_in PRIVATE
  $<TARGET_PROPERTY:holdfast_warnings,INTERFACE_COMPILE_OPTIONS> -O1 -ffile-prefix-map=${tree}/=${version}/)
target_link_libraries(holdfast_release_plug_in PRIVATE Boost::context fmt::fmt tl::expected
  protobuf::libprotobuf-lite ${HOLDFAST_LEVELDB_SHARED})
target_link_options(holdfast_release_plug_in PRIVATE LINKER:--exclude-libs,ALL)
set_target_properties(holdfast_release_plug_in PROPERTIES
  CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON CXX_CLANG_TIDY ""
  PREFIX "" OUTPUT_NAME ${version} LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/releases)
