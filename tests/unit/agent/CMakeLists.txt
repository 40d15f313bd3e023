bellwether_test(agent_test
  SOURCES forwarder_test.cpp local_store_test.cpp service_files_test.cpp
  DEPENDS agent memory_folder)
