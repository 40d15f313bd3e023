bellwether_layer(state
  SOURCES tables.cpp logs.cpp producers.cpp keys.cpp
          callers.cpp command_cost.cpp history.cpp members.cpp readers.cpp readers_encoding.cpp revoked.cpp sessions.cpp
          state_encoding.cpp state_machine.cpp state_pieces.cpp store.cpp store_encoding.cpp transaction.cpp batch_numbers.cpp
          live_table.cpp log_view.cpp offset_gaps.cpp part.cpp kafka_transactions.cpp kafka_transactions_encoding.cpp store_transactions.cpp
          partition_table.cpp eviction.cpp
  DEPENDS protocol base)
