# The library for users' programs (docs/library.md). Its public headers are in include/bellwether.
bellwether_layer(library
  SOURCES appends.cpp batch_queue.cpp candidacy.cpp client.cpp following.cpp keys.cpp lead.cpp offset_committer.cpp opening.cpp
          prefetcher.cpp runtime.cpp services.cpp store_calls.cpp
  DEPENDS client settings)
target_include_directories(${layer_prefix}library PUBLIC ${PROJECT_SOURCE_DIR}/include)

include(${PROJECT_SOURCE_DIR}/cmake/client.cmake)
