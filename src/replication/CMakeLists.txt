bellwether_layer(replication
  SOURCES ballot_runs.cpp candidate.cpp command_queue.cpp confirmed_questions.cpp core.cpp deadlines.cpp doubt.cpp follower.cpp hand_over.cpp histories.cpp journal.cpp leader.cpp leader_topics.cpp leader_members.cpp topic_changes.cpp log.cpp
          membership.cpp progress.cpp read_requests.cpp repair.cpp replica.cpp replica_impl.cpp replicator.cpp reset.cpp snapshot.cpp snapshot_assembly.cpp stable_state.cpp
          waiters.cpp leader_transactions.cpp transaction_rules.cpp append_window.cpp producer_pacing.cpp leader_space.cpp leader_levels.cpp disk_shares.cpp
          leader_timers.cpp
  DEPENDS election records state protocol base)
