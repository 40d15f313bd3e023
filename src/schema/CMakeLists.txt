# Schemas as pure functions: parsing, comparing and decoding. Each format is a library of its own, so that an edit compiles little.
bellwether_layer(schema_base
  SOURCES decoded_json.cpp json_document.cpp json_spelling.cpp
  DEPENDS base
  LIBRARIES nlohmann_json::nlohmann_json)
bellwether_runs_once(schema_base)
foreach(format avro protobuf json)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${format}/CMakeLists.txt)
    add_subdirectory(${format})
  endif()
endforeach()
bellwether_layer(schema
  SOURCES parse.cpp
  DEPENDS schema_avro schema_protobuf schema_json schema_base base)
