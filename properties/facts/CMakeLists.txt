# What all judges share: events, the facts derived from them, and verdicts.
holdfast_layer(facts
  HEADERS chosen_log.h claim.h event.h facts.h flat_map.h judge.h position_window.h progress_report.h replica_view.h
    verdict.h
  SOURCES chosen_log.cc facts.cc judge.cc progress_report.cc replica_view.cc verdict.cc
  DEPS env model
  LIBS fmt::fmt)
