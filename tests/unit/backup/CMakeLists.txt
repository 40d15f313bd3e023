bellwether_test(backup_test
  SOURCES backup_test.cpp gaps_test.cpp new_epoch_test.cpp offset_skips_test.cpp restore_test.cpp
    shortened_log_test.cpp ../storage/samples.cpp
  DEPENDS memory_folder backup)
