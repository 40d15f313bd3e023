bellwether_layer(records
  SOURCES abort_filter.cpp batch.cpp builder.cpp compression.cpp digest.cpp key_hash.cpp markers.cpp message_forms.cpp
    message_set.cpp timer_records.cpp timestamps.cpp unpacked.cpp values.cpp
  DEPENDS protocol base)
target_link_libraries(${layer_prefix}records PRIVATE bellwether_packing bellwether_xxhash ZLIB::ZLIB)
