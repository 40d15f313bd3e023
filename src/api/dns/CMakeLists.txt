# DNS for the catalog of services.
bellwether_layer(dns
  SOURCES answer.cpp host_cache.cpp http_front_end.cpp lookup_pool.cpp message.cpp recent_clients.cpp server.cpp
          tcp_session.cpp udp_port.cpp zone.cpp zone_cache.cpp
  DEPENDS consul catalog http service state settings transport base
  LIBRARIES bellwether_ldns)
bellwether_runs_once(dns)
