# The registry's keys and values are a layer of their own, because bellwetherctl reads them in a backup.
bellwether_layer(registry_state SOURCES records.cpp view.cpp DEPENDS state protocol base)
# The schema registry: Confluent's API, and POST /v1/decode.
bellwether_layer(registry
  SOURCES candidate.cpp comparer.cpp decode_task.cpp deletion_rules.cpp edit.cpp fingerprint.cpp front_end.cpp guids.cpp
          handlers.cpp imports.cpp parsed_schemas.cpp permissions.cpp queries.cpp registration_rules.cpp requests.cpp
          responses.cpp routes.cpp runner.cpp schema_formats.cpp schema_tasks.cpp setting_rules.cpp topic_decoder.cpp
          usage_meter.cpp version_finder.cpp
  DEPENDS registry_state schema http service state codec protocol transport access base
  LIBRARIES nlohmann_json::nlohmann_json OpenSSL::Crypto)
