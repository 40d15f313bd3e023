bellwether_layer(tracing
  SOURCES collector.cpp collector_response.cpp exporter.cpp otlp.cpp span.cpp
  DEPENDS settings transport codec base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(tracing)
