# Services and their checks, kept in the store.
bellwether_layer(catalog
  SOURCES absences.cpp catalog.cpp checker.cpp duties.cpp edit.cpp http_target.cpp members.cpp probe.cpp registry.cpp
          roll_call.cpp service.cpp
  DEPENDS service state transport protocol base)
