bellwether_layer(redrive
  SOURCES claim.cpp redrive.cpp
  DEPENDS transport records protocol base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(redrive)
