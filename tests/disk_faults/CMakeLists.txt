# A library to preload into a node: its disk is slow, hangs, or fails. It is built without a sanitizer, which works around it:
# the node is started with the sanitizer's own library loaded before this one (tests/cluster/support/disk.py).
add_library(disk_faults SHARED calls.cpp)
target_compile_options(disk_faults PRIVATE -fno-sanitize=all)
target_link_options(disk_faults PRIVATE -fno-sanitize=all)
set_target_properties(disk_faults PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_libraries(disk_faults PRIVATE ${CMAKE_DL_LIBS})
