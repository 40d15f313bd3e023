bellwether_layer(schema_json
  SOURCES comparison.cpp conjunction.cpp decimal.cpp graph.cpp keyword_rules.cpp keywords.cpp node.cpp object_rules.cpp parse.cpp
          patterns.cpp problem.cpp resolver.cpp sameness.cpp text.cpp uri.cpp value.cpp
  DEPENDS schema_base base
  LIBRARIES nlohmann_json::nlohmann_json bellwether_re2)
bellwether_runs_once(schema_json)
