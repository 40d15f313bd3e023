find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
add_test(NAME lint COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties(lint PROPERTIES LABELS lint)
