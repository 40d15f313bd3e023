# openapi.json becomes a string literal with the program's version in it, whenever the file changes.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json openapi)
string(CONFIGURE "${openapi}" openapi @ONLY)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cpp)
file(CONFIGURE OUTPUT ${embedded} @ONLY CONTENT [[
#include "api/http/openapi.hpp"
// The text is longer than the literals that the standard guarantees, but neither GCC nor clang has such a limit.
#pragma GCC diagnostic ignored "-Woverlength-strings"
std::string_view bellwether::http::openapi() { return R"~json~(@openapi@)~json~"; }
]])

bellwether_layer(http
  SOURCES admitted_bytes.cpp append_call.cpp body_buffer.cpp call_input.cpp calls.cpp content_coding.cpp cross_site.cpp elections_text.cpp exposure_log.cpp forwarded.cpp gzip.cpp login_calls.cpp topics/group_bodies.cpp topics/topic_bodies.cpp topics/topic_call.cpp topics/topic_routes.cpp topics/timer_records.cpp topics/timer_routes.cpp message_pieces.cpp message_query.cpp message_text.cpp ndjson.cpp permission.cpp problems_call.cpp query_names.cpp topics/group_routes.cpp topics/job_query.cpp topics/job_routes.cpp topics/leader_view.cpp topics/local_cluster.cpp topics/redrive_route.cpp topics/groups_json.cpp record_lines.cpp refusal_audit.cpp request.cpp request_parser.cpp request_span.cpp response.cpp revision_call.cpp server.cpp session.cpp tokens_text.cpp transaction_calls.cpp ${embedded}
  DEPENDS service access base dashboard protocol codec records state transport settings json_input redrive tracing
  LIBRARIES bellwether_llhttp nlohmann_json::nlohmann_json ZLIB::ZLIB)
