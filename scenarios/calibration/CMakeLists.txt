# Models of others, with the figures they published.
holdfast_layer(calibration
  HEADERS catalog.h programs.h register_history.h register_service.h registers.h specifications.h two_phase_commit.h voting.h
  SOURCES catalog.cc paxos_space.cc programs.cc register_history.cc registers.cc two_phase_commit.cc voting.cc voting_space.cc
  DEPS env explore
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(calibration_test PROGRAM checker_tests SOURCES calibration_test.cc traces_test.cc DEPS calibration)
