# Judges of progress and of bounded work.
holdfast_layer(liveness_judges
  HEADERS available.h bounded.h first_attempt.h links.h no_holes.h progress.h steady.h whole_log.h
  SOURCES available.cc no_holes.cc progress.cc steady.cc whole_log.cc
  DEPS facts)
