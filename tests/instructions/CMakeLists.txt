# Only a plain optimized build can be counted: sanitizers would be what is measured.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
if(CMAKE_BUILD_TYPE STREQUAL Release AND NOT BELLWETHER_SANITIZE)
  add_test(NAME instructions COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/instructions.py
    --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  set_tests_properties(instructions PROPERTIES LABELS instructions SKIP_RETURN_CODE 77 TIMEOUT 1200)
endif()
