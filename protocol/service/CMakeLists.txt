# Runs a user's service, a plain class, on the log: commands, sessions, snapshots and comparisons.
holdfast_layer(service
  HEADERS answer_digests.h query_round.h records.h replicator.h reports.h service_class.h service_metrics.h service_state.h service_worker.h
    sessions.h snapshot_streams.h spool.h
  SOURCES answer_digests.cc records.cc replicator.cc replicator_calls.cc replicator_lead.cc replicator_votes.cc replicator_watch.cc
    reports.cc service_state.cc sessions.cc spool.cc
  DEPS protocol protocol_client link)
