bellwether_test(library_test SOURCES batch_queue_test.cpp leadership_test.cpp DEPENDS library)
