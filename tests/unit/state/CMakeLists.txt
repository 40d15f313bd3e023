bellwether_test(state_test
  SOURCES compares_test.cpp damaged_state_test.cpp cost_test.cpp keys_test.cpp leases_test.cpp topics_test.cpp members_test.cpp producers_test.cpp consumer_groups_test.cpp share_groups_test.cpp revoked_test.cpp sessions_test.cpp state_encoding_test.cpp state_machine_test.cpp store_model_test.cpp
          deletion_map_test.cpp partition_holds_test.cpp state_pieces_test.cpp store_test.cpp tree_test.cpp
  DEPENDS state)
