# bellwether-node --agent: serves Consul's API on one host, as a client of the cluster.
bellwether_layer(agent
  SOURCES announcer.cpp cluster.cpp config_changes.cpp dns_forwarder.cpp file_services.cpp former_tokens.cpp forwarder.cpp
          front_end.cpp host_problem.cpp host_service.cpp local_store.cpp options.cpp program.cpp service_files.cpp
          state_file.cpp tokens.cpp validation.cpp
  DEPENDS node dns consul catalog native http client service settings transport storage state protocol access base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(agent)
