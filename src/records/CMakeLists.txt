bellwether_layer(records
  SOURCES key_hash.cpp
  DEPENDS protocol base)
target_link_libraries(records PRIVATE bellwether_packing ZLIB::ZLIB)
