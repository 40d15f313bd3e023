bellwether_test(agent_test
  SOURCES former_tokens_test.cpp forwarder_test.cpp local_store_test.cpp service_files_test.cpp
  DEPENDS agent memory_folder)
