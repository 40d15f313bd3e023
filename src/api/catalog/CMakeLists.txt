# Services and their checks, kept in the store.
bellwether_layer(catalog
  SOURCES silent_members.cpp catalog.cpp change_rules.cpp check_tls.cpp checker.cpp duties.cpp edit.cpp external.cpp
          host_registry.cpp hosts.cpp http_target.cpp members.cpp origin.cpp probe.cpp registry.cpp roll_call.cpp
          service.cpp silent_checks.cpp
  DEPENDS grpc service state transport protocol base)
bellwether_runs_once(catalog)
