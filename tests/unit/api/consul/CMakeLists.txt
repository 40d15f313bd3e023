bellwether_test(consul_test
  SOURCES silent_members_test.cpp bodies_test.cpp external_test.cpp keys_test.cpp parameters_test.cpp permission_test.cpp services_test.cpp sessions_test.cpp
          balancer_test.cpp hosts_test.cpp silent_checks_test.cpp txn_test.cpp waiting_test.cpp workers_test.cpp
  DEPENDS consul nlohmann_json::nlohmann_json)
