bellwether_layer(timers
  SOURCES due_timers.cpp scheduler.cpp timer_index.cpp
  DEPENDS state records protocol base)
