# The socket by which clients reach protocol/server.
holdfast_layer(real_endpoints
  HEADERS client_endpoint.h client_port.h service.h
  SOURCES client_port.cc service.cc
  DEPS server real_record real_disk)

holdfast_rest_is_for_developers()

holdfast_test(real_endpoints_test PROGRAM member_tests SOURCES client_port_test.cc DEPS real_endpoints)
set_tests_properties(real_endpoints_test PROPERTIES LABELS real TIMEOUT 120)
