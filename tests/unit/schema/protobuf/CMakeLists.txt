bellwether_test(schema_protobuf_test
  SOURCES canonical_form_test.cpp compatibility_test.cpp decoder_test.cpp imports_test.cpp leniency_test.cpp limits_test.cpp
          positions_test.cpp refusal_test.cpp seeded_test.cpp sharing_test.cpp
  DEPENDS schema_protobuf)
