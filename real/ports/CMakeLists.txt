# The ports on Linux.  Asio and Beast, which are header-only and slow to compile, stay in the first unit.
holdfast_layer(real_ports
  HEADERS
    connection.h event_loop.h http_port.h machine.h member_network.h real_clock.h screened_port.h silence.h
    storage_threads.h tcp_acceptor.h tls_session.h worker.h
  SOURCES
    event_loop.cc http_port.cc screened_port.cc tcp.cc tcp_acceptor.cc
    NEXT_UNIT machine.cc member_network.cc silence.cc storage_threads.cc tls_session.cc worker.cc
  DEPS env real_wire real_trace
  LIBS $<BUILD_INTERFACE:Boost::headers>)
target_compile_definitions(holdfast_real_ports PRIVATE BOOST_ASIO_NO_DEPRECATED BOOST_ERROR_CODE_HEADER_ONLY)

holdfast_rest_is_for_developers()

holdfast_test(real_ports_test PROGRAM network_tests
  SOURCES event_loop_test.cc lingering_connections_test.cc http_port_test.cc member_network_test.cc port_conformance_test.cc real_clock_test.cc
          refusal_log_test.cc screened_port_test.cc storage_threads_test.cc tls_test.cc test_certificates.h test_machine.h test_peer.h
          ${PROJECT_SOURCE_DIR}/protocol/env/conformance/port_conformance.h
  DEPS real_ports env_conformance)
set_tests_properties(real_ports_test PROPERTIES LABELS "real;sanitized" TIMEOUT 120)
