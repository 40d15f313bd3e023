bellwether_test(records_test
  SOURCES abort_filter_test.cpp digest_test.cpp records_test.cpp
  DEPENDS records bellwether_packing ZLIB::ZLIB)
