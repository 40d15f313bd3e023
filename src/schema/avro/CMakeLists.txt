bellwether_layer(schema_avro
  SOURCES canonical_form.cpp decoder.cpp defaults.cpp logical_types.cpp names.cpp parse.cpp resolution.cpp type_parser.cpp
  DEPENDS schema_base base)
bellwether_runs_once(schema_avro)
