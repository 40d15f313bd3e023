bellwether_test(schema_json_test
  SOURCES compatibility_test.cpp decode_test.cpp generators_test.cpp limits_test.cpp parse_test.cpp property_test.cpp
          references_test.cpp
  DEPENDS schema_json)
