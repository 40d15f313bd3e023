# bellwether_test_code(TARGET): how the sources of a GoogleTest program are compiled. They are mostly templates that run once, so
# they are not optimized; the code under test is. GCC reads the headers of GoogleTest once for all programs.
function(bellwether_test_code target)
  target_link_libraries(${target} PRIVATE bellwether_compile_options GTest::gmock GTest::gtest_main)
  target_compile_options(${target} PRIVATE -O0)
  if(NOT BELLWETHER_UNITY OR NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    return()
  endif()
  if(NOT TARGET test_headers)
    file(CONFIGURE OUTPUT test_headers.cpp CONTENT "")
    add_library(test_headers OBJECT ${CMAKE_CURRENT_BINARY_DIR}/test_headers.cpp)
    target_link_libraries(test_headers PRIVATE bellwether_compile_options GTest::gmock)
    target_compile_options(test_headers PRIVATE -O0 -fpch-preprocess)
    target_precompile_headers(test_headers PRIVATE <gmock/gmock.h> <gtest/gtest.h> <chrono> <deque> <filesystem> <future>
      <random> <span> <expected>)
  endif()
  target_precompile_headers(${target} REUSE_FROM test_headers)
  target_compile_options(${target} PRIVATE -fpch-preprocess)  # for ccache
endfunction()

# bellwether_test(NAME SOURCES ... DEPENDS ... [SHARDS N]): the suite of one folder of tests/. It is usually compiled into one of the
# programs of units.cmake, but can always be built as a program of its own.
function(bellwether_test name)
  cmake_parse_arguments(TEST "" "SHARDS" "SOURCES;DEPENDS" ${ARGN})
  add_executable(${name} ${TEST_SOURCES})
  target_link_libraries(${name} PRIVATE ${TEST_DEPENDS})
  bellwether_test_code(${name})
  set_property(TARGET ${name} PROPERTY BELLWETHER_SHARDS ${TEST_SHARDS})
  set_property(GLOBAL APPEND PROPERTY BELLWETHER_SUITES ${name})
endfunction()

# bellwether_run_in_ctest(PROGRAM): ctest runs the program as a whole, or as several shards side by side: a process for each of a
# thousand tests would cost more than the tests. The tests find the project's files from its top folder.
add_custom_target(unit_tests)
function(bellwether_run_in_ctest name)
  # A plain tools/test builds no benchmark, and so leaves out the benchmark's own tests.
  if(name STREQUAL bench_test)
    set(labels googletest bench)
  else()
    set(labels googletest)
    add_dependencies(unit_tests ${name})
  endif()
  get_property(shards TARGET ${name} PROPERTY BELLWETHER_SHARDS)
  if(NOT shards)
    set(shards 1)
  endif()
  foreach(shard RANGE 1 ${shards})
    math(EXPR index "${shard} - 1")
    set(test ${name}.${shard})
    if(shards EQUAL 1)
      set(test ${name})
    endif()
    add_test(NAME ${test} COMMAND ${name} --gtest_brief=1 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${test} PROPERTIES LABELS "${labels}" TIMEOUT 1800
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${shards};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()
