# Everything but main, so that the tests reach it.
add_library(bench STATIC
  child_process.cpp cpu_time.cpp floor.cpp kafka_requests.cpp kafka_stream.cpp load.cpp measure.cpp measurement.cpp options.cpp
  own_cluster.cpp packet_stream.cpp process_group.cpp quick_builds.cpp readers.cpp report.cpp run.cpp
  peers/comparison.cpp peers/comparison_report.cpp peers/figures.cpp peers/peer.cpp peers/peer_cluster.cpp peers/versus.cpp)
target_include_directories(bench PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(bench PUBLIC client PRIVATE records settings version nlohmann_json::nlohmann_json)
add_executable(bellwether-bench main.cpp)
target_link_libraries(bellwether-bench PRIVATE bench ctl_login)
install(TARGETS bellwether-bench RUNTIME)

# The load on the peers of --vs, only where somebody asks for this target: needs Debian's golang-go and golang-etcd-server-dev.
find_program(GO go)
find_path(GO_ETCD go.etcd.io/etcd/clientv3 PATHS /usr/share/gocode/src NO_DEFAULT_PATH)
if(GO AND GO_ETCD)
  file(GLOB peer_load_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/peers/load/*.go)
  set(peer_load ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bellwether-peer-load)
  add_custom_command(OUTPUT ${peer_load} DEPENDS ${peer_load_sources}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/peers/load
    COMMAND ${CMAKE_COMMAND} -E env GO111MODULE=off GOFLAGS= GOPATH=/usr/share/gocode
      ${GO} build -o ${peer_load} .)
  add_custom_target(bellwether-peer-load DEPENDS ${peer_load})
endif()
