# One run from its plan to its verdict, and the log as a subject.
holdfast_layer(scenarios
  HEADERS healed_core.h log_subject.h restore_run.h run.h
  SOURCES healed_core.cc log_subject.cc restore_run.cc run.cc
  DEPS cluster restores)

holdfast_rest_is_for_developers()

add_subdirectory(disk)
add_subdirectory(tests)
