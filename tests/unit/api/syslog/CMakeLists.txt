bellwether_test(syslog_test SOURCES framer_test.cpp refusal_log_test.cpp session_test.cpp udp_test.cpp DEPENDS syslog)
