# What surrounds a node in both worlds: the ports for connections, timers and log lines, and the words said over them.
holdfast_layer(link
  HEADERS address.h connection.h dial.h lingering_connections.h hello.h journal.h non_voter_port.h little_endian.h loop.h lossy_lines.h mesh.h
          namespaces.h peer.h welcome_probe.h refusal_log.h terminal_text.h units.h
  SOURCES address.cc hello.cc journal.cc non_voter_port.cc lossy_lines.cc mesh.cc refusal_log.cc terminal_text.cc units.cc
  DEPS env
  LIBS tl::expected)

holdfast_rest_is_for_developers()

holdfast_test(link_test PROGRAM encoding_tests
  SOURCES address_test.cc hello_test.cc journal_test.cc terminal_text_test.cc units_test.cc
  DEPS link
  LIBS rapidcheck rapidcheck_gtest)
