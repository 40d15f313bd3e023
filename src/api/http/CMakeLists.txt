# The HTTP server. It gives each request to a route of api/native or to another front end.
bellwether_layer(http
  SOURCES admitted_bytes.cpp body_buffer.cpp call_input.cpp content_coding.cpp cross_site.cpp exposure_log.cpp forwarded.cpp gzip.cpp
    permission.cpp query_names.cpp refusal_audit.cpp request.cpp request_parser.cpp request_span.cpp response.cpp routes.cpp server.cpp
    session.cpp
  DEPENDS service access base protocol codec transport settings tracing
  LIBRARIES bellwether_llhttp ZLIB::ZLIB)
