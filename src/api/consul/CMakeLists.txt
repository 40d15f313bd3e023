bellwether_layer(consul
  SOURCES agent_calls.cpp answer.cpp call_names.cpp catalog_calls.cpp catalog_views.cpp check_url.cpp filter.cpp front_end.cpp
          host_calls.cpp indenter.cpp json_fields.cpp key_line.cpp kv_answers.cpp kv_query.cpp member_health.cpp nodes.cpp not_built.cpp overview.cpp
          reading.cpp registration.cpp service_json.cpp session_calls.cpp txn.cpp
  DEPENDS service access catalog http state codec protocol transport settings base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(consul)
