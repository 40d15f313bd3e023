find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
add_test(NAME tools.version COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/version_test.py)
add_test(NAME tools.runner COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py)
add_test(NAME tools.jobs COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/jobs_test.py)
add_test(NAME tools.toolchain COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/toolchain_test.py)
# The selection asks Ninja for the inputs of each program.
if(CMAKE_GENERATOR STREQUAL Ninja)
  add_test(NAME tools.selection COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/selection_test.py)
  set_tests_properties(tools.selection PROPERTIES LABELS lint
    ENVIRONMENT "PYTHONPATH=${PROJECT_SOURCE_DIR}/tools:${PROJECT_SOURCE_DIR}/tests/cluster")
endif()
file(CONFIGURE OUTPUT dropped_result.cpp CONTENT "#include <base/result.hpp>\nbellwether::Result<void> save();\nvoid drop() { save(); }\n")
add_test(NAME tools.dropped_result COMMAND ${CMAKE_CXX_COMPILER} -std=c++23 -fsyntax-only -I${PROJECT_SOURCE_DIR}/src
  dropped_result.cpp)
set_tests_properties(tools.dropped_result PROPERTIES PASS_REGULAR_EXPRESSION "nodiscard")
