# A library to preload into a program: host names lead where the test says. It is built without a sanitizer, which works around
# it: the program is started with the sanitizer's own library loaded before this one (tests/cluster/support/preload.py).
add_library(host_names SHARED names.cpp)
target_compile_options(host_names PRIVATE -fno-sanitize=all)
target_link_options(host_names PRIVATE -fno-sanitize=all)
set_target_properties(host_names PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
target_link_libraries(host_names PRIVATE ${CMAKE_DL_LIBS})
