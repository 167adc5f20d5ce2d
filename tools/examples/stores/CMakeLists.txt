# With an installed holdfast: cmake -S . -B build && cmake --build build
# Each test is built if its library is installed: libsqlite3-dev, libleveldb-dev, librocksdb-dev.
cmake_minimum_required(VERSION 4.4)
project(stores LANGUAGES CXX)
find_package(holdfast REQUIRED COMPONENTS testing)

function(store_test source library)
  find_library(${library}_file ${library})
  if(${library}_file)
    cmake_path(GET source STEM name)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE holdfast::program ${${library}_file})
  endif()
endfunction()

store_test(sqlite_store.cc sqlite3)
store_test(leveldb_store.cc leveldb)
store_test(rocksdb_store.cc rocksdb)
