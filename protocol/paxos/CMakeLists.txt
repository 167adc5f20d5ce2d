# The proposer: elections, writes, and catching up.
holdfast_layer(paxos
  HEADERS ballots.h catchup.h coordinator.h copy_window.h elector.h keyed_writes.h links.h member_steps.h proposer.h requests.h
  SOURCES ballots.cc catchup.cc coordinator.cc coordinator_appends.cc coordinator_check.cc coordinator_repeats.cc coordinator_texts.cc copy_window.cc elector.cc links.cc member_steps.cc proposer.cc requests.cc
  DEPS replica)

holdfast_rest_is_for_developers()

holdfast_test(member_steps_test PROGRAM core_tests UNIT replica SOURCES member_steps_test.cc DEPS paxos)
