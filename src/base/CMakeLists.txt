bellwether_layer(base SOURCES assert.cpp base64.cpp buffer_pool.cpp checksum.cpp checksum_avx2.cpp file_text.cpp json_bounds.cpp json_text.cpp latency_histogram.cpp lazy_memory.cpp
  journal.cpp printable.cpp random_name.cpp size_text.cpp step_name.cpp trace_parent.cpp utc_text.cpp utf8.cpp LIBRARIES bellwether_xxhash)

set_source_files_properties(checksum_avx2.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(CMAKE_CXX_LIBRARY_ARCHITECTURE MATCHES "^x86_64" OR (NOT CMAKE_CXX_LIBRARY_ARCHITECTURE AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64"))
  set_source_files_properties(checksum_avx2.cpp PROPERTIES COMPILE_OPTIONS -mavx2)
endif()
