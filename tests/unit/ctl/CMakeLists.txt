bellwether_test(ctl_test
  SOURCES connection_drain_test.cpp decoding_test.cpp diagnosis_test.cpp jwt_view_test.cpp
          member_choice_test.cpp month_test.cpp plan_test.cpp record_test.cpp schema_copy_test.cpp tenure_test.cpp
          window_translation_test.cpp
  DEPENDS ctl_decisions ctl_schemas)
# These tests talk to the real registry.
bellwether_test(schema_transfer_test SOURCES schema_transfer_test.cpp DEPENDS ctl_schemas registry nlohmann_json::nlohmann_json)
