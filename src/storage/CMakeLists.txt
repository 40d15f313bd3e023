bellwether_layer(storage
  SOURCES
    disk_writer.cpp index_file.cpp log_files.cpp log_map.cpp log_store.cpp log_tail.cpp log_trimmer.cpp log_writer.cpp
    page_cache.cpp part_index.cpp repair_file.cpp retention.cpp room_gauge.cpp segment_index.cpp segment_list.cpp
    segment_pool.cpp segment_supply.cpp segmented_log.cpp write_once.cpp
    archive/after_reset.cpp archive/archive.cpp archive/chunk.cpp archive/manifest.cpp archive/packed_file.cpp archive/packer.cpp
    archive/sections.cpp archive/usage.cpp
    checkpoint/checkpoint_backfill.cpp checkpoint/checkpoint_choice.cpp checkpoint/checkpoint_file.cpp
    checkpoint/checkpoint_keeper.cpp checkpoint/state_file.cpp checkpoint/state_files.cpp
    cleaner/archive_server.cpp cleaner/batch_source.cpp cleaner/cleaner.cpp cleaner/cleaner_thread.cpp
    cleaner/cleaner_throttle.cpp cleaner/cleaner_view.cpp cleaner/cleaning_rules.cpp cleaner/packing_job.cpp
    cleaner/packing_plan.cpp cleaner/purge.cpp cleaner/space_meter.cpp cleaner/sparse_read.cpp cleaner/survey.cpp
    cleaner/table_choice.cpp
    directory/data_directory.cpp directory/identity_file.cpp directory/rejoin_file.cpp directory/sealed_json.cpp
    files/file_handle.cpp files/file_names.cpp files/file_removal.cpp files/file_window.cpp files/folder.cpp files/job_thread.cpp
    files/log_error.cpp files/posix_disk.cpp files/posix_folder.cpp files/private_directory.cpp files/scratch_directory.cpp
    files/side_file.cpp files/staged_file.cpp
    format/batch_encoder.cpp format/log_format.cpp format/segment_format.cpp format/timestamp_index.cpp
    reading/archive_read.cpp reading/entry_reader.cpp reading/batch_picker.cpp reading/partition_finder.cpp reading/partition_reader.cpp
    reading/read_plan.cpp reading/reader_pool.cpp reading/record_reader.cpp reading/segment_files.cpp reading/segment_indexes.cpp
    reading/segment_repairs.cpp reading/timestamp_skips.cpp
    recovery/doubt.cpp recovery/forced_reset.cpp recovery/inspection.cpp recovery/log_end.cpp recovery/log_opening.cpp
    recovery/recovery.cpp recovery/recovery_after_damage.cpp recovery/salvage.cpp recovery/unplaced_entries.cpp recovery/vouching.cpp
  DEPENDS replication state records protocol base
  LIBRARIES Threads::Threads)
target_link_libraries(storage PRIVATE nlohmann_json::nlohmann_json)  # the files beside the log alone
