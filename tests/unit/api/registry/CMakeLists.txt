bellwether_test(registry_test
  SOURCES calls_test.cpp decode_test.cpp deletion_test.cpp histories_test.cpp identity_test.cpp limits_test.cpp
          migration_test.cpp permission_test.cpp runner_test.cpp settings_test.cpp
  DEPENDS registry schema_protobuf nlohmann_json::nlohmann_json)
