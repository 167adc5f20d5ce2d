# The generated code is the business of the few that read and write these files.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(base ${generated}/real/backup/backup.pb)
add_custom_command(
  OUTPUT ${base}.cc ${base}.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${generated} real/backup/backup.proto
  DEPENDS backup.proto protobuf::protoc
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  VERBATIM)
set_source_files_properties(${base}.cc ${base}.h PROPERTIES COMPILE_OPTIONS -w)

# A log as one file, what survived of one, and logs of Mesos.
holdfast_layer(real_backup
  HEADERS backup.h backup_copy.h import_mesos.h record_file.h replacement.h sum.h survivor_file.h
  SOURCES backup.cc backup_copy.cc import_mesos.cc record_file.cc replacement.cc survivor_file.cc ${base}.cc ${base}.h
  DEPS real_member
  LIBS protobuf::libprotobuf-lite)
target_include_directories(holdfast_real_backup SYSTEM PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(real_backup_test PROGRAM member_tests
  SOURCES backup_test.cc import_mesos_test.cc survivor_file_test.cc DEPS real_backup)
target_include_directories(member_tests SYSTEM PRIVATE ${generated})
set_tests_properties(real_backup_test PROPERTIES LABELS real TIMEOUT 120)
