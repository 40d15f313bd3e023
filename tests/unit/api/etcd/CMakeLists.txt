bellwether_test(etcd_test
  SOURCES costs_test.cpp gateway_test.cpp json_test.cpp keys_test.cpp leases_test.cpp locks_test.cpp logins_test.cpp
          own_keys_test.cpp permission_test.cpp service_test.cpp strangers_test.cpp txn_test.cpp watch_test.cpp
          withdrawal_test.cpp workers_test.cpp
  DEPENDS etcd native)
