bellwether_test(catalog_test SOURCES http_target_test.cpp probe_slots_test.cpp probe_test.cpp service_test.cpp DEPENDS catalog)
