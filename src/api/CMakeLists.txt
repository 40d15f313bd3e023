# The front ends. They know the node by the interfaces of service/ alone, and server/ joins the two.
foreach(folder dashboard http native grpc catalog consul dns problems etcd registry syslog kafka)
  add_subdirectory(${folder})
endforeach()
