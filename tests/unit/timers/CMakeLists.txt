bellwether_test(timers_test
  SOURCES scheduler_test.cpp timer_index_test.cpp timer_records_test.cpp
  DEPENDS timers)
