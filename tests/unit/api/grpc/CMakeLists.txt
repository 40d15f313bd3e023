bellwether_test(grpc_test
  SOURCES byte_queue_test.cpp grpc_text_test.cpp message_reader_test.cpp multiplexer_test.cpp session_test.cpp strangers_test.cpp
  DEPENDS grpc)
