bellwether_test(bucket_test
  SOURCES client_test.cpp lives_test.cpp retrieval_test.cpp series_test.cpp ../storage/samples.cpp
    cost_test.cpp credentials_test.cpp loss_test.cpp role_test.cpp
  DEPENDS memory_folder bucket)
