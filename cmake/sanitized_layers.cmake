# The targets that get other flags than the rest in a build with a sanitizer. A unit takes the flags of each of its layers.
if(NOT BELLWETHER_SANITIZE)
  return()
endif()

# The simulator and the seeded tests spend more time in these targets than the compiler needs to optimize them.
foreach(target state compaction timers election replication storage memory_folder simulation)
  target_compile_options(${target} PRIVATE -O1)
endforeach()

# These layers parse the bytes of clients and peers with code of their own.
if(BELLWETHER_SANITIZE_QUICKLY)
  foreach(target base access protocol codec records transport http native grpc syslog login kafka schema_avro schema_protobuf schema_json)
    target_compile_options(${target} PRIVATE -fsanitize=${pointer_checks})
  endforeach()
endif()
