bellwether_test(transport_test
  SOURCES address_test.cpp backoff_test.cpp client_hello_test.cpp connection_test.cpp dial_test.cpp first_byte_test.cpp recent_logins_test.cpp
          http_response_test.cpp listener_test.cpp
          memory_budget_test.cpp network_test.cpp output_queue_test.cpp peer_link_test.cpp reach_test.cpp read_turns_test.cpp replicas_test.cpp
          proxy_test.cpp semaphore_test.cpp syslog_admission_test.cpp tls_test.cpp
  DEPENDS transport)
bellwether_works_without_descriptors(transport_test)
