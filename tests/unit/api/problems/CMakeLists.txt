bellwether_test(problems_test SOURCES queue_rules_test.cpp rules_test.cpp DEPENDS problems)
