# In the order of the layers: each folder may depend on those before it only.
foreach(folder base access metrics protocol records state compaction election replication storage backup transport settings tracing client
               library producer ctl service node api server)
  add_subdirectory(${folder})
endforeach()
