bellwether_test(avro_test
  SOURCES canonical_form_test.cpp decoder_test.cpp leniency_test.cpp limits_test.cpp mutation_test.cpp refusal_test.cpp
          resolution_test.cpp
  DEPENDS schema_avro)
