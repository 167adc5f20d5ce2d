# The ports for connections, timers and log lines, and the connections between members.
holdfast_layer(link
  HEADERS address.h connection.h dial.h lingering_connections.h hello.h heritage.h journal.h non_voter_port.h little_endian.h loop.h lossy_lines.h mesh.h
          live_callbacks.h pacer.h peer.h welcome_probe.h refusal_log.h
  SOURCES address.cc hello.cc journal.cc non_voter_port.cc lossy_lines.cc mesh.cc pacer.cc refusal_log.cc
  DEPS env text
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(link_test PROGRAM encoding_tests
  SOURCES address_test.cc hello_test.cc journal_test.cc pacer_test.cc
  DEPS link
  LIBS rapidcheck rapidcheck_gtest)
