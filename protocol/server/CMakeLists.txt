# What a member does for its clients, in production and in the simulator.  The library keeps its released name.
holdfast_layer(server
  HEADERS address_guard.h admission.h append_batcher.h appends.h attendance.h backup_pins.h ballast_keeper.h client_connection.h client_connections.h
    clock_readings.h disk_gauge.h dispatcher.h follow_members.h forwarder.h batch_policy.h leadership.h
    quorum_clock.h request_handler.h restore/restore.h restore/succession.h retention_keeper.h server.h shutdown.h stamp_search.h waiting_reads.h
    waiting_changes.h waiting_queries.h wanted_members.h wanted_retention.h page_budget.h
  SOURCES
    # Requests.
    admission.cc append_batcher.cc appends.cc clock_readings.cc dispatcher.cc leadership.cc request_handler.cc
    service_requests.cc stamp_search.cc waiting_changes.cc waiting_queries.cc waiting_reads.cc
    # The server and its connections.
    NEXT_UNIT address_guard.cc attendance.cc client_connection.cc client_connections.cc forwarder.cc quorum_clock.cc
    retention_keeper.cc server.cc shutdown.cc page_budget.cc
    # The disk, and operators' changes.
    NEXT_UNIT ballast_keeper.cc disk_gauge.cc follow_members.cc restore/restore.cc wanted_members.cc
    restore/succession.cc wanted_retention.cc
  DEPS protocol protocol_client link service)

holdfast_rest_is_for_developers()

add_subdirectory(tests)
