bellwether_layer(compaction
  SOURCES job.cpp key_map.cpp schedule.cpp thinning.cpp
  DEPENDS state records protocol base)
target_link_libraries(${layer_prefix}compaction PRIVATE bellwether_xxhash)
