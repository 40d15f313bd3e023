bellwether_test(replication_test
  SOURCES ballot_runs_test.cpp candidate_rules_test.cpp client_rules_test.cpp follower_rules_test.cpp
          leader_rules_test.cpp topic_changes_test.cpp log_test.cpp membership_rules_test.cpp open_batch_test.cpp quorum_test.cpp repair_rules_test.cpp reset_test.cpp room_rules_test.cpp
          snapshot_assembly_test.cpp snapshot_rules_test.cpp stable_state_test.cpp store_rules_test.cpp table.cpp command_queue_test.cpp waiters_test.cpp
          copy_rate_test.cpp disk_shares_test.cpp stability_test.cpp transactions_test.cpp
  DEPENDS replication)
