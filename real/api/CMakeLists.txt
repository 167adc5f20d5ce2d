# What programs of others include and link: <holdfast/client.h> by holdfast::client, <holdfast/member.h> and
# <holdfast/log.h> by holdfast::member, <holdfast/service.h> by holdfast::serve, <holdfast/testing/...> by
# holdfast::testing, except for <holdfast/testing/program.h> by holdfast::program.
#
# Our sources include each other by paths from the root, such as "protocol/model/types.h", which a program may have as
# well.  So others get copies, all below holdfast/, that include each other by where they lie (StageHeaders.cmake).
set(HOLDFAST_API ${PROJECT_BINARY_DIR}/api)
set(client_layers env model text link protocol_client real_wire real_client)
set(member_layers fiber codec replica paxos recovery members protocol storage_files storage service server real_trace
  real_ports real_config real_disk real_record real_member)
# What holdfast::testing links.  Of their headers, others get only those that <holdfast/testing/...> includes.
set(testing_layers sim_disk sim_plan sim_network sim explore facts safety_judges client_judges liveness_judges properties
  sim_backups run_plan catalog cluster restores scenarios script calibration log_explore testing_definition testing_machines testing_services testing_checker protocols
  sim_base sim_picture sim_explore sim_explain sim_run sim_farm sim_recorded sim_cli sim_commands sim_own)
# What holdfast::serve links besides a member's layers, and what it shares with holdfast::testing.
set(serve_layers real_endpoints real_backup real_daemon real_grpc daemon)
set(shared_layers rpc tool_common)
foreach(component client member shared serve testing)
  string(TOUPPER ${component} name)
  set_property(GLOBAL PROPERTY HOLDFAST_${name}_LAYERS ${${component}_layers})
endforeach()

include(${PROJECT_SOURCE_DIR}/tools/cmake/HeaderPlace.cmake)

# holdfast_stage(LAYERS <layer>... FILES <header>...)
function(holdfast_stage)
  cmake_parse_arguments(ARG "" "" "LAYERS;FILES" ${ARGN})
  set(headers ${ARG_FILES})
  foreach(layer IN LISTS ARG_LAYERS)
    get_property(of_layer GLOBAL PROPERTY HOLDFAST_HEADERS_${layer})
    list(APPEND headers ${of_layer})
  endforeach()
  set(copies)
  set(paths)
  foreach(header IN LISTS headers)
    cmake_path(RELATIVE_PATH header BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE path)
    list(APPEND paths ${path})
    holdfast_place(${path} path)
    list(APPEND copies ${HOLDFAST_API}/include/${path})
  endforeach()
  file(CONFIGURE OUTPUT ${HOLDFAST_API}/headers.txt CONTENT "${paths}")
  set(script ${PROJECT_SOURCE_DIR}/tools/cmake/StageHeaders.cmake)
  add_custom_command(
    OUTPUT ${HOLDFAST_API}/staged
    BYPRODUCTS ${copies}
    COMMAND ${CMAKE_COMMAND} -D FROM=${PROJECT_SOURCE_DIR} -D TO=${HOLDFAST_API}/include -D LIST=${HOLDFAST_API}/headers.txt
            -P ${script}
    COMMAND ${CMAKE_COMMAND} -E touch ${HOLDFAST_API}/staged
    DEPENDS ${headers} ${script} ${PROJECT_SOURCE_DIR}/tools/cmake/HeaderPlace.cmake ${HOLDFAST_API}/headers.txt
    VERBATIM
    COMMENT "Copying the headers of holdfast")
endfunction()

# A compiler may be told of folders only that are there.
file(MAKE_DIRECTORY ${HOLDFAST_API}/include)

# holdfast_api(<name> LAYER <layer> [LIBS <lib>...])
# holdfast::<name>: the headers, and the layer to link, but not the paths by which that one includes its own.
function(holdfast_api name)
  cmake_parse_arguments(ARG "" "LAYER" "LIBS" ${ARGN})
  set(target holdfast_${name})
  add_library(${target} INTERFACE)
  add_library(holdfast::${name} ALIAS ${target})
  add_dependencies(${target} holdfast_api_headers)
  target_compile_features(${target} INTERFACE cxx_std_20)
  target_include_directories(${target} SYSTEM INTERFACE $<BUILD_INTERFACE:${HOLDFAST_API}/include>)
  target_link_libraries(${target} INTERFACE ${ARG_LIBS} tl::expected $<LINK_ONLY:holdfast_${ARG_LAYER}>)
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
endfunction()

set(public_headers client.h)
holdfast_api(client LAYER real_client)
if(HOLDFAST_HAS_MEMBER)
  list(APPEND public_headers member.h log.h service.h)
  holdfast_api(member LAYER real_member LIBS holdfast_client)
  # A function with a large frame then touches it page by page, and cannot skip the guard below a fiber's stack.
  target_compile_options(holdfast_member INTERFACE $<$<COMPILE_LANGUAGE:C,CXX>:-fstack-clash-protection>)
endif()
if(HOLDFAST_HAS_SERVE)
  holdfast_api(serve LAYER daemon LIBS holdfast_member)
  # The allocator of holdfastd.  For an installed holdfast, holdfastConfig.cmake adds it.
  holdfast_find_jemalloc(jemalloc)
  target_link_libraries(holdfast_serve INTERFACE $<BUILD_INTERFACE:${jemalloc}>)
endif()
if(HOLDFAST_HAS_TESTING)
  holdfast_api(testing LAYER sim_own LIBS holdfast_member)
  include(${PROJECT_SOURCE_DIR}/tools/cmake/holdfastSimulations.cmake)
endif()
if(TARGET holdfast_posix)
  holdfast_api(program LAYER posix LIBS holdfast_testing)
  # Each boot of a machine would otherwise look the same symbols up again.
  target_link_options(holdfast_program INTERFACE LINKER:-z,now)
endif()
list(TRANSFORM public_headers PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)

get_property(testing_headers GLOBAL PROPERTY HOLDFAST_TESTING_HEADERS)
list(TRANSFORM testing_headers PREPEND ${PROJECT_SOURCE_DIR}/)
list(APPEND public_headers ${testing_headers})

set(public_layers)
foreach(layer ${client_layers} ${member_layers})
  if(TARGET holdfast_${layer} AND (HOLDFAST_HAS_MEMBER OR layer IN_LIST client_layers))
    list(APPEND public_layers ${layer})
  endif()
endforeach()
holdfast_stage(LAYERS ${public_layers} testing_definition FILES ${public_headers})
if(HOLDFAST_DAEMON)
  add_custom_target(holdfast_api_headers ALL DEPENDS ${HOLDFAST_API}/staged)
else()
  add_custom_target(holdfast_api_headers DEPENDS ${HOLDFAST_API}/staged)
endif()

# So that plugins and shared libraries can link them.  Programs lose nothing: calls inside of an archive stay direct.
foreach(layer IN LISTS public_layers)
  set_target_properties(holdfast_${layer} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(holdfast_${layer} PRIVATE -fno-semantic-interposition)
endforeach()
