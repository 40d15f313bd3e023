bellwether_layer(backup
  SOURCES archive_file.cpp contents.cpp entry_file.cpp live_sizes.cpp log_filler.cpp new_epoch.cpp offset_skips.cpp
    reader.cpp recent_rate.cpp restore.cpp restore_point.cpp restored_batches.cpp shortened_log.cpp survey.cpp
    damaged_log.cpp rebuild.cpp topic_reader.cpp writer.cpp
  DEPENDS storage replication state records protocol base)
target_link_libraries(backup PRIVATE nlohmann_json::nlohmann_json)
bellwether_runs_once(backup)
