# How three dependencies are found, both by holdfast's own build and by find_package(holdfast).

# Protobuf's own package comes first, because only it names the libraries that recent versions need.  Debian 12 has no
# such package, so CMake's module is the fallback.
macro(holdfast_find_protobuf)
  if(NOT TARGET protobuf::libprotobuf-lite)
    find_package(Protobuf CONFIG QUIET)
  endif()
  if(NOT TARGET protobuf::libprotobuf-lite)
    find_package(Protobuf MODULE QUIET)
  endif()
endmacro()

# Defines Boost::context if Boost has it.  The static library is preferred, unless the project has made a choice.
function(holdfast_find_boost_context)
  find_package(Boost 1.74 CONFIG QUIET)
  if(NOT Boost_FOUND)
    return()
  endif()
  if(NOT DEFINED Boost_USE_STATIC_LIBS AND EXISTS ${Boost_DIR}/../../libboost_context.a)
    set(Boost_USE_STATIC_LIBS ON)
  endif()
  find_package(Boost 1.74 CONFIG QUIET COMPONENTS context)
  set(Boost_VERSION ${Boost_VERSION} PARENT_SCOPE)
endfunction()

# Sets `result` to the library jemalloc, or to nothing if it is missing or does not suit.  Sanitizers have their own
# allocator.  A jemalloc without aligned_alloc would be asked to free memory of the C library, and crash.
function(holdfast_find_jemalloc result)
  set(${result} "" PARENT_SCOPE)
  find_library(HOLDFAST_JEMALLOC jemalloc)
  if(NOT HOLDFAST_JEMALLOC OR "${CMAKE_CXX_FLAGS} ${CMAKE_EXE_LINKER_FLAGS}" MATCHES "-fsanitize")
    return()
  endif()
  execute_process(COMMAND ${CMAKE_NM} --dynamic --defined-only ${HOLDFAST_JEMALLOC} OUTPUT_VARIABLE symbols ERROR_QUIET)
  if(symbols MATCHES " aligned_alloc")
    set(${result} ${HOLDFAST_JEMALLOC} PARENT_SCOPE)
  endif()
endfunction()
