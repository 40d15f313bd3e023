bellwether_test(kafka_test
  SOURCES coordinator_test.cpp frames_test.cpp log_calls_test.cpp packing_test.cpp session_test.cpp wire_test.cpp
    backpressure_test.cpp stale_member_test.cpp
    coordinator_lives_test.cpp
    fetch_turns_test.cpp time_search_test.cpp
  DEPENDS kafka)
