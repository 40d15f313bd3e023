bellwether_test(catalog_test SOURCES answer_reader_test.cpp http_target_test.cpp probe_test.cpp service_test.cpp DEPENDS catalog)
