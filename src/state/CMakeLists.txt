bellwether_layer(state
  SOURCES batch_numbers.cpp callers.cpp command_effort.cpp history.cpp keys.cpp logs.cpp members.cpp producers.cpp
          readers.cpp readers_encoding.cpp revoked.cpp sessions.cpp state_encoding.cpp state_machine.cpp store.cpp
          state_pieces.cpp store_encoding.cpp tables.cpp transaction.cpp
  DEPENDS protocol base)
