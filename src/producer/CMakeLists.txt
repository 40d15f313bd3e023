# Everything but main, so that the tests reach it.
bellwether_layer(producer
  SOURCES console.cpp numbered_source.cpp options.cpp producer.cpp statistics.cpp
          files/catalogue.cpp files/content.cpp files/file_source.cpp files/file_syncer.cpp files/group_reader.cpp
          files/patterns.cpp files/posix_file_system.cpp files/rotated_names.cpp files/shipper.cpp files/state.cpp
          files/state_file.cpp
  DEPENDS client settings version)
add_executable(bellwether-producer main.cpp)
target_link_libraries(bellwether-producer PRIVATE producer)
install(TARGETS bellwether-producer RUNTIME)
