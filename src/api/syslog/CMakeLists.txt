bellwether_layer(syslog
  SOURCES framer.cpp records.cpp refusal_log.cpp server.cpp session.cpp udp_receiver.cpp udp_socket.cpp
  DEPENDS service access base protocol transport)
