# Runs a user's service, a plain class, on the log: commands, sessions and snapshots.
holdfast_layer(replicator
  HEADERS records.h replicator.h service_class.h service_state.h service_worker.h sessions.h snapshot_streams.h spool.h
  SOURCES records.cc replicator.cc replicator_lead.cc replicator_watch.cc service_state.cc sessions.cc spool.cc
  DEPS protocol calls link)
