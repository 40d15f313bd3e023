bellwether_test(problems_test SOURCES rules_test.cpp DEPENDS problems)
