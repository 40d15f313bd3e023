# The commit has a library of its own, so that a new commit compiles one line, and links only the programs that print it.
set(version_source ${CMAKE_CURRENT_BINARY_DIR}/version.cpp)
add_custom_target(version_source BYPRODUCTS ${version_source} COMMENT "Looking up the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCES=${PROJECT_SOURCE_DIR} -DBUILD_TYPE=$<CONFIG> -DOUTPUT=${version_source}
    -P ${PROJECT_SOURCE_DIR}/cmake/version.cmake)
bellwether_layer(version SOURCES ${version_source})
set_target_properties(version PROPERTIES UNITY_BUILD OFF)

# In the order of the layers: each folder may depend on those before it only.
foreach(folder base access metrics protocol records state compaction timers election replication storage backup transport settings tracing client
               bucket json_input redrive schema library producer service login node api ctl agent server)
  add_subdirectory(${folder})
endforeach()
