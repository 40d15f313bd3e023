# HTTP/2 for gRPC. Nothing else includes nghttp2.
bellwether_layer(grpc
  SOURCES byte_queue.cpp call.cpp grpc_text.cpp health_call.cpp message_reader.cpp multiplexer.cpp server.cpp session.cpp
          stream_call.cpp
  DEPENDS base transport tracing
  LIBRARIES bellwether_nghttp2)
