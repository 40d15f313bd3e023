# What `export` writes is read here, for bellwetherctl and for the HTTP API.
bellwether_layer(json_input
  SOURCES json_fields.cpp message_line.cpp
  DEPENDS settings records protocol base
  LIBRARIES nlohmann_json::nlohmann_json)
