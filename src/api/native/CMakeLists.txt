# openapi.json becomes a string literal with the program's version in it, whenever the file changes.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json openapi)
string(CONFIGURE "${openapi}" openapi @ONLY)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cpp)
file(CONFIGURE OUTPUT ${embedded} @ONLY CONTENT [[
#include "api/native/openapi.hpp"
// The text is longer than the literals that the standard guarantees, but neither GCC nor clang has such a limit.
#pragma GCC diagnostic ignored "-Woverlength-strings"
std::string_view bellwether::http::openapi() { return R"~json~(@openapi@)~json~"; }
]])

bellwether_layer(native
  SOURCES append_call.cpp calls.cpp elections_text.cpp login_calls.cpp message_pieces.cpp message_query.cpp message_text.cpp ndjson.cpp
    problems_call.cpp record_lines.cpp revision_call.cpp tokens_text.cpp topics/group_bodies.cpp topics/group_routes.cpp
    topics/groups_json.cpp topics/job_query.cpp topics/job_routes.cpp topics/leader_view.cpp topics/local_cluster.cpp
    topics/redrive_route.cpp topics/timer_records.cpp topics/timer_routes.cpp topics/topic_bodies.cpp topics/topic_call.cpp
    topics/topic_routes.cpp transaction_calls.cpp ${embedded}
  DEPENDS http service access base dashboard protocol codec records state transport settings json_input redrive
  LIBRARIES nlohmann_json::nlohmann_json)
