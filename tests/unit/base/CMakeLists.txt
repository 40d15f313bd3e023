bellwether_test(base_test
  SOURCES assert_test.cpp base64_test.cpp bytes_test.cpp checksum_test.cpp json_bounds_test.cpp latency_histogram_test.cpp little_endian_test.cpp printable_test.cpp shared_value_test.cpp
          ascii_test.cpp buffer_pool_test.cpp join_test.cpp parse_integer_test.cpp text_test.cpp trace_parent_test.cpp
  DEPENDS base)
