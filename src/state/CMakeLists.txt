bellwether_layer(state
  SOURCES tables.cpp topics.cpp producers.cpp keys.cpp
          callers.cpp command_cost.cpp history.cpp members.cpp consumer_groups.cpp revoked.cpp sessions.cpp
          state_encoding.cpp state_machine.cpp state_pieces.cpp store.cpp store_encoding.cpp transaction.cpp batch_numbers.cpp
          live_table.cpp topics_view.cpp offset_gaps.cpp partition.cpp kafka_transactions.cpp kafka_transactions_encoding.cpp store_transactions.cpp
          partition_holds.cpp partition_table.cpp eviction.cpp deletion_map.cpp share_window.cpp group_progress.cpp job_holds.cpp
  DEPENDS protocol base)
