bellwether_test(service_test SOURCES rights_test.cpp DEPENDS service)
