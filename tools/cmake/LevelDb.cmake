# Where LevelDB has a static library and ISA-L is installed, our programs link both, so that a faster checksum takes the
# place of LevelDB's own (real/program/leveldb_checksum.cc).  Otherwise they link LevelDB as its package says.
get_target_property(configurations leveldb::leveldb IMPORTED_CONFIGURATIONS)
list(GET configurations 0 configuration)
get_target_property(library leveldb::leveldb IMPORTED_LOCATION_${configuration})
cmake_path(REPLACE_FILENAME library libleveldb.a)
find_library(ISAL isal)
find_path(ISAL_INCLUDE isa-l/crc.h)
if(NOT EXISTS ${library} OR NOT ISAL OR NOT ISAL_INCLUDE)
  return()
endif()

add_library(holdfast_leveldb_checksum OBJECT ${PROJECT_SOURCE_DIR}/real/program/leveldb_checksum.cc)
target_include_directories(holdfast_leveldb_checksum SYSTEM PRIVATE ${ISAL_INCLUDE})
set_target_properties(leveldb::leveldb PROPERTIES IMPORTED_LOCATION_${configuration} ${library})
# Objects are linked before archives, so the linker never takes the archive's checksum.
set_property(TARGET leveldb::leveldb APPEND PROPERTY INTERFACE_LINK_LIBRARIES
  $<TARGET_OBJECTS:holdfast_leveldb_checksum> ${ISAL})
