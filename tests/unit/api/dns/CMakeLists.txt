bellwether_test(dns_test SOURCES host_cache_test.cpp DEPENDS dns)
