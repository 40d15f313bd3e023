# Everything but main, so that the tests reach it.
bellwether_layer(producer
  SOURCES console.cpp numbered_source.cpp options.cpp producer.cpp stall_watch.cpp statistics.cpp
          files/archives.cpp files/arrivals.cpp files/candidate.cpp files/catalogue.cpp files/content.cpp files/data_end.cpp
          files/evidence.cpp files/examiner.cpp files/fact_finder.cpp files/file_table.cpp files/identity.cpp
          files/file_reports.cpp files/file_source.cpp files/file_syncer.cpp files/former_files.cpp
          files/group_reader.cpp files/gzip_file.cpp files/lister.cpp files/patterns.cpp files/posix_file_system.cpp
          files/recovery.cpp files/rotated_names.cpp files/rotation_search.cpp files/shipper.cpp files/state.cpp
          files/state_file.cpp files/state_writer.cpp files/stored_rotations.cpp
  DEPENDS client settings version)
target_link_libraries(producer PRIVATE ZLIB::ZLIB)
add_executable(bellwether-producer main.cpp)
target_link_libraries(bellwether-producer PRIVATE producer)
install(TARGETS bellwether-producer RUNTIME)
