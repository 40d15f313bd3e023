bellwether_test(producer_test
  SOURCES stall_watch_test.cpp statistics_test.cpp files/identity_test.cpp files/kills_test.cpp files/patterns_test.cpp files/rotated_names_test.cpp
          files/old_folders_test.cpp files/power_cuts_test.cpp files/recovery_test.cpp files/rotations_test.cpp files/rules_test.cpp files/shipper_test.cpp files/state_test.cpp
  DEPENDS producer ZLIB::ZLIB)
