# What a member does for its clients, in production and in the simulator.
holdfast_layer(service
  HEADERS address_guard.h admission.h request_handler.h ballast_keeper.h client_connection.h clock_readings.h shutdown.h dispatcher.h disk_gauge.h follow_members.h forwarder.h gathering.h leadership.h
          quorum_clock.h client_connections.h retention_keeper.h stamp_search.h wanted_members.h wanted_retention.h
  SOURCES address_guard.cc admission.cc request_handler.cc ballast_keeper.cc client_connection.cc clock_readings.cc shutdown.cc dispatcher.cc disk_gauge.cc follow_members.cc forwarder.cc leadership.cc
          quorum_clock.cc client_connections.cc retention_keeper.cc stamp_search.cc wanted_members.cc wanted_retention.cc
  DEPS protocol calls link)

holdfast_rest_is_for_developers()

holdfast_test(service_test SOURCES clock_readings_test.cc gathering_test.cc leadership_test.cc retention_test.cc wanted_members_test.cc DEPS service
              LIBS rapidcheck rapidcheck_gtest)
