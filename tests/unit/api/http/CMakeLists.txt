bellwether_test(http_test
  SOURCES admission_test.cpp call_input_test.cpp calls_test.cpp cross_site_test.cpp gzip_test.cpp logins_test.cpp memory_test.cpp message_query_test.cpp messages_test.cpp topics_test.cpp ndjson_test.cpp openapi_test.cpp permission_test.cpp pieces_test.cpp query_names_test.cpp read_deadline_test.cpp request_parser_test.cpp session_test.cpp workers_test.cpp
  DEPENDS native http)
