# LevelDB's files above the file port, and the format of its write-ahead log.
holdfast_layer(storage_files
  HEADERS directory_syncing_env.h fail_stop_env.h file_checks.h file_env.h log_file.h log_sectors.h null_logger.h
    overlay_env.h paced_writes.h read_watch_env.h spare_logs.h synced_file.h synced_lengths_env.h table_block.h
    table_copy.h table_scan.h watched_file.h
  SOURCES directory_syncing_env.cc fail_stop_env.cc file_checks.cc file_env.cc log_file.cc log_sectors.cc
    overlay_env.cc paced_writes.cc spare_logs.cc synced_file.cc synced_lengths_env.cc table_block.cc
    read_watch_env.cc table_copy.cc table_scan.cc
  DEPS env model
  LIBS leveldb::leveldb fmt::fmt)
