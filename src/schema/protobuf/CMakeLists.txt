bellwether_layer(schema_protobuf
  SOURCES built_in.cpp canonical_form.cpp compatibility.cpp decoder.cpp descriptor_limits.cpp disguise.cpp file_outline.cpp
          file_reader.cpp file_set.cpp literals.cpp message_reader.cpp option_encoder.cpp option_types.cpp option_writer.cpp
          parse.cpp positions.cpp printer.cpp raw_options.cpp repairs.cpp resolved_file.cpp text_limits.cpp wire.cpp
  DEPENDS schema_base base
  LIBRARIES protobuf::libprotobuf bellwether_protobuf_parser)
bellwether_runs_once(schema_protobuf)
