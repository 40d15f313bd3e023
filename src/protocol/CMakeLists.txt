# Two layers in one folder: what things are (pure), and how they look on the wire (with JSON).
bellwether_layer(protocol
  SOURCES append_key.cpp command.cpp entry.cpp entry_body.cpp error_code.cpp topic_message.cpp outcome.cpp packets.cpp session.cpp text_lines.cpp
          config_definitions.cpp group_configs.cpp job_calls.cpp message_search.cpp timer_topics.cpp topic_configs.cpp topic_rules.cpp
  DEPENDS base)
bellwether_layer(codec
  SOURCES codec.cpp codec_answers.cpp codec_hot.cpp codec_links.cpp codec_messages.cpp codec_requests.cpp
          frame.cpp json_reader.cpp json_writer.cpp plain_json.cpp
  DEPENDS protocol base
  LIBRARIES bellwether_json)

# The path of every message: compiled together with other files, it would cost a quarter more instructions, because GCC inlines less
# of it.
set_source_files_properties(codec_hot.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
