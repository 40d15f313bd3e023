# The faults themselves are tools/faults; here only what they are judged by.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
add_test(NAME faults.history COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/history_test.py)
add_test(NAME faults.growth COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/growth_test.py)
add_test(NAME faults.availability COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/availability_test.py)
add_test(NAME faults.queue_history COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/queue_history_test.py)
