# Judges of progress and of bounded work.
holdfast_layer(liveness_judges
  HEADERS bounded.h first_attempt.h links.h no_holes.h progress.h recovery_time.h whole_log.h
  SOURCES no_holes.cc whole_log.cc
  DEPS facts)
