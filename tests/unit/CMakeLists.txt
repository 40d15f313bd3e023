foreach(folder base access metrics protocol records state compaction timers election replication storage backup transport settings tracing client
               bucket schema library producer ctl service login node api/http api/grpc api/catalog api/consul api/dns api/etcd api/problems
               api/registry api/syslog api/kafka
               agent bench)
  add_subdirectory(${folder})
endforeach()
