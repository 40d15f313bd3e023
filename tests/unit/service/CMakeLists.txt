bellwether_test(service_test SOURCES audit_trail_test.cpp rights_test.cpp shares_test.cpp waits_test.cpp DEPENDS service)
