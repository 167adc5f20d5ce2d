# The gRPC API, apart: a program that embeds a member does not link gRPC.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(base ${generated}/real/endpoints/grpc/holdfast)
set(sources ${base}.pb.cc ${base}.grpc.pb.cc)
set(headers ${base}.pb.h ${base}.grpc.pb.h)
add_custom_command(
  OUTPUT ${sources} ${headers}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc -I ${PROJECT_SOURCE_DIR} --cpp_out=${generated} --grpc_out=${generated}
          --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> real/endpoints/grpc/holdfast.proto
  DEPENDS holdfast.proto protobuf::protoc
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  VERBATIM)
# Not ours to optimise or to sanitize: half of its time is compiling.
set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "-w")

holdfast_layer(real_grpc
  HEADERS calls.h convert.h credentials.h grpc_endpoint.h grpc_log.h payload.h
  SOURCES calls.cc convert.cc credentials.cc grpc_endpoint.cc grpc_log.cc payload.cc ${sources} ${headers}
  DEPS real_endpoints rpc
  LIBS gRPC::grpc++ protobuf::libprotobuf ZLIB::ZLIB)
if(TARGET absl::log_initialize)
  target_link_libraries(holdfast_real_grpc PRIVATE absl::log_initialize absl::log_sink_registry)
  # Without NDEBUG, Abseil's headers call a function that its release builds lack.  Our own checks do not depend on it.
  target_compile_definitions(holdfast_real_grpc PRIVATE NDEBUG)
  set_target_properties(holdfast_real_grpc PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
target_include_directories(holdfast_real_grpc SYSTEM PUBLIC $<BUILD_INTERFACE:${generated}>)
