bellwether_test(client_test
  SOURCES appender_test.cpp attempts_test.cpp command_sender_test.cpp describe_test.cpp fake_cluster.cpp former_producer_test.cpp group_builder_test.cpp
          http_client_test.cpp leader_finder_test.cpp line_cutter_test.cpp read_cursor_test.cpp
          members_test.cpp outbox_test.cpp
          request_test.cpp tail_test.cpp text_source_test.cpp window_test.cpp
  DEPENDS client state
  SHARDS 3)
