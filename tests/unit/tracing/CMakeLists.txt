bellwether_test(tracing_test SOURCES collector_response_test.cpp collector_test.cpp exporter_test.cpp span_test.cpp DEPENDS tracing)
