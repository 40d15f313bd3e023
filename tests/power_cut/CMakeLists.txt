# A library to preload into a node: it cuts the node's power. It is built without a sanitizer, which works around it:
# the node is started with the sanitizer's own library loaded before this one (tests/cluster/support/power.py).
find_package(Threads REQUIRED)
add_library(power_cut SHARED calls.cpp unsynced.cpp)
target_compile_options(power_cut PRIVATE -fno-sanitize=all)
target_link_options(power_cut PRIVATE -fno-sanitize=all)
set_target_properties(power_cut PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_libraries(power_cut PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
bellwether_test(power_cut_test SOURCES unsynced_test.cpp unsynced.cpp)
