# The page that a member shows to browsers, as a file of its own; part of the program.
set(generated ${PROJECT_BINARY_DIR}/generated)
set(page ${generated}/real/daemon/status_page.h)
set(embed ${PROJECT_SOURCE_DIR}/tools/cmake/EmbedText.cmake)
add_custom_command(
  OUTPUT ${page}
  COMMAND ${CMAKE_COMMAND} -D OUTPUT=${page} -D NAMESPACE=holdfast::real
          -D "TEXTS=kStatusPage:${CMAKE_CURRENT_SOURCE_DIR}/status_page.html" -P ${embed}
  DEPENDS status_page.html ${embed}
  VERBATIM
  COMMENT "Embedding the status page")

# The daemon: doors for clients, an end, and what operators see.  prometheus-cpp, which is slow to compile, stays in
# one file.
holdfast_layer(real_daemon
  HEADERS certificate_keeper.h contact_log.h crash_watch.h recent_events.h daemon.h directory_facts.h http_pages.h status_poller.h metrics.h preflight.h process_figures.h
          progress_log.h report_failure.h service_runner.h status_json.h surveyor.h systemd.h watchdog.h
  SOURCES
    certificate_keeper.cc contact_log.cc crash_watch.cc directory_facts.cc recent_events.cc http_pages.cc status_poller.cc preflight.cc
    process_figures.cc progress_log.cc report_failure.cc service_runner.cc status_json.cc surveyor.cc systemd.cc
    watchdog.cc ${page}
    # Only these need prometheus-cpp.
    NEXT_UNIT daemon.cc metrics.cc
  DEPS real_config real_disk service server real_record real_member real_endpoints real_backup real_client real_ports
  LIBS fmt::fmt prometheus-cpp::core nlohmann_json::nlohmann_json)
target_include_directories(holdfast_real_daemon SYSTEM PRIVATE ${generated})

holdfast_rest_is_for_developers()

holdfast_test(real_server_test PROGRAM member_tests
  SOURCES http_pages_test.cc status_poller_test.cc metrics_test.cc preflight_test.cc recording_test.cc successor_test.cc watchdog_test.cc
  DEPS real_daemon)
# Of what protoc makes of recordings.
target_include_directories(member_tests SYSTEM PRIVATE ${generated})
set_tests_properties(real_server_test PROPERTIES LABELS real TIMEOUT 120)
