# Runs a user's service, a plain class, on the log: commands, sessions, snapshots and comparisons.
holdfast_layer(service
  HEADERS answer_comparison.h answer_digests.h change_feed.h command_intake.h command_results.h
    kept_events.h log_applier.h
    log_cursor.h log_snapshots.h outage_watch.h query_round.h query_runner.h records.h replicator.h
    report_exchange.h reports.h service_class.h service_lead.h service_metrics.h service_setup.h
    service_state.h service_worker.h sessions.h snapshot_search.h snapshot_streams.h
    snapshot_writer.h spool.h state_dumps.h watched_worker.h
  SOURCES answer_comparison.cc answer_digests.cc change_feed.cc command_intake.cc log_applier.cc
    log_cursor.cc
    log_snapshots.cc outage_watch.cc query_runner.cc records.cc replicator.cc report_exchange.cc
    reports.cc service_lead.cc service_state.cc sessions.cc snapshot_search.cc snapshot_writer.cc
    spool.cc state_dumps.cc watched_worker.cc
  DEPS protocol protocol_client link)
