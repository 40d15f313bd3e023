bellwether_test(records_test
  SOURCES records_test.cpp
  DEPENDS records bellwether_packing ZLIB::ZLIB)
