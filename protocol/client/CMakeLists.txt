# The generated code is the codec's own business: nobody else includes it.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(base ${generated}/protocol/client/client.pb)
add_custom_command(
  OUTPUT ${base}.cc ${base}.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${generated} protocol/client/client.proto
  DEPENDS client.proto protobuf::protoc
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  VERBATIM)
set_source_files_properties(${base}.cc ${base}.h PROPERTIES COMPILE_OPTIONS -w)

# The client protocol, and all that a client decides.
holdfast_layer(protocol_client
  HEADERS answer_of.h append_many.h append_queue.h backup.h causes.h change_progress.h chosen_position.h cluster_client.h codec.h dialer.h error_cause.h health.h member_change.h member_move.h messages.h notices.h options.h health_summary.h encoding/page_run.h pin.h readers.h request_traits.h roles.h route.h seed_search.h service_snapshot.h successor.h survey.h tail.h write_call.h
  SOURCES append_many.cc append_queue.cc backup.cc change_progress.cc cluster_client.cc encoding/branch_fields.h encoding/codec.cc encoding/fields.h encoding/service_fields.h dialer.cc feed_calls.cc health.cc member_change.cc member_move.cc messages.cc notices.cc health_summary.cc readers.cc request_traits.cc roles.cc route.cc seed_search.cc service_snapshot.cc successor.cc survey.cc tail.cc write_call.cc
          ${base}.cc ${base}.h
  DEPS model link
  LIBS protobuf::libprotobuf-lite)
target_include_directories(holdfast_protocol_client SYSTEM PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(calls_test PROGRAM encoding_tests
  SOURCES tests/append_many_test.cc tests/append_queue_test.cc
          tests/causes_test.cc tests/change_progress_test.cc tests/codec_test.cc tests/health_summary_test.cc tests/route_test.cc
          tests/query_call_test.cc tests/request_traits_test.cc tests/survey_test.cc
  DEPS protocol_client
  LIBS rapidcheck rapidcheck_gtest protobuf::libprotobuf-lite)
target_include_directories(encoding_tests SYSTEM PRIVATE ${generated})

holdfast_fuzz(client_codec_fuzz SOURCE encoding/codec_fuzz.cc DEPS protocol_client)
