# One member, and the log that it offers to a program.
holdfast_layer(protocol
  HEADERS barrier_rounds.h follower.h host.h log.h node.h own_files.h
  SOURCES barrier_rounds.cc follower.cc host.cc log.cc node.cc node_state.cc own_files.cc
  DEPS env fiber model codec replica paxos recovery members)

holdfast_rest_is_for_developers()

add_subdirectory(tests)
