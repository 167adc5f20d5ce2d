# The generated code is the business of the few that read and write these files.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(base ${generated}/real/record/recording.pb)
add_custom_command(
  OUTPUT ${base}.cc ${base}.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${generated} real/record/recording.proto
  DEPENDS recording.proto protobuf::protoc
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  VERBATIM)
set_source_files_properties(${base}.cc ${base}.h PROPERTIES COMPILE_OPTIONS -w)

# What a member was told and did, as files: to be run again, and to be read after its death.
holdfast_layer(real_record
  HEADERS flight_record.h recorded_calls.h recording.h recording_file.h replay.h
  SOURCES flight_record.cc recorded_calls.cc recording.cc recording_file.cc replay.cc ${base}.cc ${base}.h
  DEPS protocol codec server real_config
  LIBS fmt::fmt protobuf::libprotobuf-lite)
target_include_directories(holdfast_real_record SYSTEM PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(real_record_test PROGRAM member_tests SOURCES flight_record_test.cc DEPS real_record)
set_tests_properties(real_record_test PROPERTIES LABELS real TIMEOUT 120)
