bellwether_layer(syslog
  SOURCES framer.cpp records.cpp refusal_log.cpp server.cpp session.cpp
  DEPENDS service base protocol transport)
