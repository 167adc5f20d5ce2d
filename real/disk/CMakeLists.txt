# The files of this machine, and protection against a full disk.
holdfast_layer(real_disk
  HEADERS ballast.h disk_watch.h machine_files.h periodic_sync.h sync_gaps.h
  SOURCES ballast.cc disk_watch.cc machine_files.cc periodic_sync.cc sync_gaps.cc
  DEPS env real_config server
  LIBS leveldb::leveldb)

holdfast_rest_is_for_developers()

holdfast_test(real_disk_test PROGRAM member_tests
  SOURCES ballast_test.cc disk_watch_test.cc machine_files_test.cc sync_gaps_test.cc
  DEPS real_disk storage)
set_tests_properties(real_disk_test PROPERTIES LABELS real TIMEOUT 120)
