# holdfast_parsed_headers(<name> HEADERS <h>... [LIBS <lib>...])
# Headers of others that many sources include, parsed once.  holdfast_include_parsed(<target> <name>) takes them over.
function(holdfast_parsed_headers name)
  cmake_parse_arguments(ARG "" "" "HEADERS;LIBS" ${ARGN})
  set(target holdfast_${name}_parsed)
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/link/${name}_parsed.cc CONTENT "")
  add_library(${target} OBJECT ${PROJECT_BINARY_DIR}/link/${name}_parsed.cc)
  target_link_libraries(${target} PRIVATE holdfast_warnings ${ARG_LIBS})
  target_compile_options(${target} PRIVATE -pthread)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_precompile_headers(${target} PRIVATE ${ARG_HEADERS})
endfunction()

# Only with GCC: clang wants the same options in both places, and tidy that each source includes what it uses.
function(holdfast_include_parsed target name)
  if(TARGET holdfast_${name}_parsed AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Both are position-independent and for threads, or neither.  GCC forgets that what it has parsed are headers of the system, and
    # then tells of mistakes in them that are none.
    target_compile_options(${target} PRIVATE -fPIC -pthread -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow
      -Wno-stringop-overread)
    target_precompile_headers(${target} REUSE_FROM holdfast_${name}_parsed)
  endif()
endfunction()

# Compiles the sources of a target as one file.  Most of their time goes into the templates of CLI11, JSON and
# GoogleTest, which are then instantiated once.  The price: no two may give the same name to something of their own.
function(holdfast_compile_together target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
endfunction()

# A mutant changes one source, and may leave a variable unused or hidden.
option(HOLDFAST_MUTANTS "Compile protocol/ and storage/ file by file, and without warnings" OFF)
mark_as_advanced(HOLDFAST_MUTANTS)

# holdfast_layer(<name> HEADERS <h>... [SOURCES <cc>...] [DEPS <layer>...] [LIBS <lib>...] [PARSED <headers>])
#
# One static library holdfast::<name> per folder.  Its headers are checked to stand alone
# (all_verify_interface_header_sets), and the link test link_<name> proves that the folder needs
# nothing but what it declares: the whole archive is linked into an empty main.
#
# The sources are compiled as one file, a unit.  The word NEXT_UNIT among them begins another unit.  A source with compile
# options or definitions of its own, such as generated code, is compiled alone.  A program links a unit as a whole, so a
# source that needs a further library belongs in another unit than the sources that programs use without that library.
function(holdfast_layer name)
  cmake_parse_arguments(ARG "" "PARSED" "HEADERS;SOURCES;DEPS;LIBS" ${ARGN})
  set(target holdfast_${name})
  set(unit 0)
  foreach(source IN LISTS ARG_SOURCES)
    if(source STREQUAL "NEXT_UNIT")
      math(EXPR unit "${unit} + 1")
    elseif(source MATCHES "\\.cc$")
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${unit})
    endif()
  endforeach()
  list(REMOVE_ITEM ARG_SOURCES NEXT_UNIT)
  add_library(${target} STATIC ${ARG_SOURCES})
  add_library(holdfast::${name} ALIAS ${target})
  foreach(dep IN LISTS ARG_DEPS)
    target_link_libraries(${target} PUBLIC holdfast::${dep})
  endforeach()
  target_link_libraries(${target} PUBLIC ${ARG_LIBS})
  target_compile_features(${target} PUBLIC cxx_std_20)
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  cmake_path(RELATIVE_PATH CMAKE_CURRENT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE folder)
  if(HOLDFAST_WITH_LINES AND folder MATCHES "^protocol(/|$)")
    target_compile_options(${target} PRIVATE ${HOLDFAST_WITH_LINES})
    set(ARG_PARSED with_lines)
  elseif(NOT ARG_PARSED)
    set(ARG_PARSED common)
  endif()
  holdfast_include_parsed(${target} ${ARG_PARSED})
  if(HOLDFAST_MUTANTS AND folder MATCHES "^(protocol|storage)(/|$)")
    target_compile_options(${target} PRIVATE -w)
  else()
    holdfast_compile_together(${target})
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  endif()
  # Ours to compile with, not those who link what was installed.
  target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:holdfast_warnings>)
  list(TRANSFORM ARG_HEADERS PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  set_property(GLOBAL APPEND PROPERTY HOLDFAST_LAYERS ${name})
  set_property(GLOBAL PROPERTY HOLDFAST_HEADERS_${name} ${ARG_HEADERS})
  # A project that includes holdfast sees only the copies of the headers (real/api/CMakeLists.txt).
  if(PROJECT_IS_TOP_LEVEL)
    target_include_directories(${target} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  endif()
  if(HOLDFAST_TESTS)
    holdfast_layer_checks(${name} ${ARG_HEADERS})
  endif()
endfunction()

# holdfast_layer_checks(<name> <header>...)
function(holdfast_layer_checks name)
  set(target holdfast_${name})
  # Apart, since an installed library has its headers elsewhere.
  add_library(${target}_headers INTERFACE)
  target_sources(${target}_headers INTERFACE FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR} FILES ${ARGN})
  target_link_libraries(${target}_headers INTERFACE ${target})
  file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/link/empty_main.cc CONTENT "int main() {}\n")
  add_executable(link_${name} ${PROJECT_BINARY_DIR}/link/empty_main.cc)
  target_link_libraries(link_${name} PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${target}>")
  set_target_properties(link_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/link)
  add_test(NAME link_${name} COMMAND link_${name})
endfunction()

# Ends the list of a folder here, unless tests and benchmarks are built.
macro(holdfast_rest_is_for_developers)
  if(NOT HOLDFAST_TESTS)
    return()
  endif()
endmacro()

# Adds a source of micro-benchmarks to the program holdfast-bench (tools/bench).
function(holdfast_benchmark source)
  set_property(GLOBAL APPEND PROPERTY HOLDFAST_BENCHMARKS ${CMAKE_CURRENT_SOURCE_DIR}/${source})
endfunction()

# What every translation unit of ours is compiled with.  The prefix map makes a failed check name
# `storage/x.cc`, wherever the tree lies, and two checkouts compile to the same program; also under a
# ccache with a base_dir, which hands the compiler paths from the build folder.
file(RELATIVE_PATH from_build ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
add_library(holdfast_warnings INTERFACE)
target_include_directories(holdfast_warnings INTERFACE ${PROJECT_SOURCE_DIR})
target_include_directories(holdfast_warnings SYSTEM INTERFACE ${HOLDFAST_XXHASH_INCLUDE})
if(PROJECT_IS_TOP_LEVEL)
  # Each new compiler has new warnings, which must not stop a user's build.
  set(werror "")
  if(HOLDFAST_WERROR AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)\\.")
    # These two depend on the system's libraries, which differ from those of CI.
    set(werror -Werror -Wno-error=deprecated-declarations -Wno-error=invalid-pch)
  endif()
  target_compile_options(holdfast_warnings INTERFACE
    -Wall -Wextra ${werror} -Wshadow -Wnon-virtual-dtor -Wno-missing-field-initializers)
  # At -O1 GCC warns about most uses of a std::optional.  The preset release keeps the warning.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES "-O1")
    target_compile_options(holdfast_warnings INTERFACE -Wno-maybe-uninitialized)
  endif()
  # GCC then collects its garbage less often: the same code in less time, for up to a quarter more memory.
  target_compile_options(holdfast_warnings INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
else()
  # A project that holdfast is a part of asks for warnings about its own code, and may make errors of them.
  target_compile_options(holdfast_warnings INTERFACE -w)
endif()
target_compile_options(holdfast_warnings INTERFACE
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${from_build}=)
