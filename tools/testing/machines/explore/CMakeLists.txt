# A user's state machine under the checker.
holdfast_layer(guest_explore
  HEADERS company.h folder.h folder_port.h outlet.h packing.h referee.h reports.h search.h setup.h story.h trails.h
  SOURCES company.cc folder.cc folder_port.cc outlet.cc referee.cc reports.cc search.cc setup.cc story.cc trails.cc
  DEPS guest_terms log_explore
  LIBS fmt::fmt)
