bellwether_test(compaction_test
  SOURCES job_test.cpp
  DEPENDS compaction)
