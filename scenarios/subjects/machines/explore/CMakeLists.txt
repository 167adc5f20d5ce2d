# A user's state machine under the checker.
holdfast_layer(testing_checker
  HEADERS node_factory.h folder.h folder_port.h port_gate.h packing.h oracle.h reports.h model.h setup.h story.h trails.h
  SOURCES node_factory.cc folder.cc folder_port.cc port_gate.cc oracle.cc reports.cc model.cc setup.cc story.cc trails.cc
  DEPS testing_definition testing_machines log_explore
  LIBS fmt::fmt)
