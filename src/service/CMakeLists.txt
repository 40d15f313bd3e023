# The interfaces that the front ends use and the node implements, and the permissions that are checked in them.
bellwether_layer(service SOURCES audit.cpp audit_trail.cpp token_audit.cpp topic_service.cpp rights.cpp service.cpp store_service.cpp
  waiting_clients.cpp waits.cpp key_shares.cpp prefix_shares.cpp topic_shares.cpp
  DEPENDS access settings state transport protocol base)
