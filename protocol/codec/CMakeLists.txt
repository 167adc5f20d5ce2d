# The generated code is the codec's own business: nobody else includes it.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(generated_sources)
foreach(schema log wire mesos_log)
  set(base ${generated}/protocol/codec/${schema}.pb)
  add_custom_command(
    OUTPUT ${base}.cc ${base}.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${generated}
            protocol/codec/${schema}.proto
    DEPENDS log.proto wire.proto mesos_log.proto protobuf::protoc
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    VERBATIM)
  list(APPEND generated_sources ${base}.cc ${base}.h)
endforeach()
set_source_files_properties(${generated_sources} PROPERTIES COMPILE_OPTIONS -w)
# The schema of Mesos is for tests only.
set(mesos_schema ${generated_sources})
list(FILTER mesos_schema INCLUDE REGEX /mesos_log)
list(FILTER generated_sources EXCLUDE REGEX /mesos_log)

holdfast_layer(codec
  HEADERS codec.h
  SOURCES codec.cc parse.cc parse.h parse_line.cc parse_record.cc print.cc print.h runs.cc ${generated_sources}
  DEPS model
  LIBS protobuf::libprotobuf-lite)
target_include_directories(holdfast_codec SYSTEM PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(codec_test PROGRAM encoding_tests SOURCES codec_test.cc hex_for_test.h DEPS codec
  LIBS rapidcheck rapidcheck_gtest)
holdfast_test(line_codec_test PROGRAM encoding_tests
  SOURCES line_codec_test.cc DEPS codec LIBS rapidcheck rapidcheck_gtest)
holdfast_test(codec_refusal_test PROGRAM encoding_tests SOURCES codec_refusal_test.cc DEPS codec)
add_library(holdfast_mesos_schema STATIC ${mesos_schema})
target_include_directories(holdfast_mesos_schema SYSTEM PUBLIC ${generated})
target_link_libraries(holdfast_mesos_schema PUBLIC protobuf::libprotobuf-lite)
holdfast_test(mesos_golden_test PROGRAM encoding_tests SOURCES mesos_golden_test.cc DEPS codec
  LIBS rapidcheck rapidcheck_gtest holdfast_mesos_schema)
holdfast_fuzz(codec_fuzz SOURCE codec_fuzz.cc DEPS codec)

holdfast_benchmark(codec_bench.cc)
