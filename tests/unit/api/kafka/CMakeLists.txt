bellwether_test(kafka_test
  SOURCES backpressure_test.cpp coordinator_lives_test.cpp coordinator_test.cpp fetch_fairness_test.cpp fetch_records_test.cpp
    group_metadata_test.cpp
    commit_queue_test.cpp consumer_lives_test.cpp consumer_rules_test.cpp
    fetch_replicas_test.cpp fetch_state_test.cpp frames_test.cpp produce_fetch_test.cpp session_test.cpp stale_member_test.cpp time_search_test.cpp wire_test.cpp
    connection_note_test.cpp lapsed_sessions_test.cpp follower_reads_test.cpp sasl_test.cpp scanned_times_test.cpp
  DEPENDS kafka)
bellwether_test(share_test
  SOURCES http_callers_test.cpp share_defaults_test.cpp share_lives_test.cpp share_partition_test.cpp share_window_model_test.cpp
    share_order_lives_test.cpp share_order_test.cpp
  DEPENDS kafka ctl_decisions)
