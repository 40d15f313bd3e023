bellwether_test(service_test SOURCES rights_test.cpp waits_test.cpp DEPENDS service)
