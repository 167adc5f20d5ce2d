# Protocols of users in the simulated world and in the model checker (docs/test/protocols.md).
holdfast_layer(protocols
  HEADERS case_file.h chronicle.h jury.h protocol.h resident.h schedules.h seeds.h
  SOURCES case_file.cc chronicle.cc jury.cc protocol.cc resident.cc schedules.cc seeds.cc
  DEPS scenarios explore
  LIBS fmt::fmt)

holdfast_rest_is_for_developers()

holdfast_test(protocols_test SOURCES protocols_test.cc DEPS protocols)
