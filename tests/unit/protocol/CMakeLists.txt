bellwether_test(protocol_test
  SOURCES byte_formats_test.cpp command_test.cpp entry_test.cpp error_code_test.cpp message_search_test.cpp
          text_lines_test.cpp
  DEPENDS protocol)
bellwether_test(codec_test
  SOURCES codec_append_test.cpp codec_hot_test.cpp codec_round_trip_test.cpp codec_strictness_test.cpp document_test.cpp
          frame_test.cpp json_text_test.cpp json_writer_test.cpp topic_message_test.cpp samples.cpp
  DEPENDS codec)
