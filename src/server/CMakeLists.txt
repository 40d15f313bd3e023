add_executable(bellwether-node front_ends.cpp main.cpp)
target_link_libraries(bellwether-node PRIVATE agent node http native grpc catalog consul dns problems etcd registry syslog kafka)
install(TARGETS bellwether-node RUNTIME)
