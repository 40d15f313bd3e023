# The node's options need only this part.
bellwether_layer(login_settings SOURCES providers.cpp strict_json.cpp DEPENDS settings transport access base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(login_settings)

bellwether_layer(login
  SOURCES claims.cpp http_provider_client.cpp jwt.cpp key_file.cpp key_set.cpp key_source.cpp login_service.cpp
          token_messages.cpp
  DEPENDS login_settings service storage codec
  LIBRARIES bellwether_cjose)
bellwether_runs_once(login)
