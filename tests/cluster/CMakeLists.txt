# Real processes: one ctest test for each test method, or for a class whose tests share a cluster. They wait most of the time and run
# side by side, except those that need the whole machine.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
# The interpreter itself: pyenv puts a script before it, which starts as slowly as some tests run.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import sys; print(sys.executable)"
  OUTPUT_VARIABLE python OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set(runner ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
file(GLOB test_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_test.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${test_files} ${runner} folders.py subjects.py slow.txt slow.py
  ${PROJECT_SOURCE_DIR}/docs/internals/testing.md)
execute_process(COMMAND ${CMAKE_COMMAND} -E env BELLWETHER_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${python} ${runner} --list
  OUTPUT_VARIABLE list OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\n" ";" list "${list}")
# The tests of a plain tools/test start or preload the essential programs, and the other tests need all of them.
add_custom_target(essential_programs DEPENDS bellwether-node bellwether-producer bellwetherctl power_cut disk_faults host_names slow_links
  $<TARGET_NAME_IF_EXISTS:wrong_clock>)
add_custom_target(cluster_programs DEPENDS bellwether-bench library_cases library_application)
add_dependencies(cluster_programs essential_programs)
# A fresh build has no timings, and one of these long tests at the end of the run would leave the cores idle.
set(long_tests "^(Calm|Dashboard|Deployment|Dns$|EtcdClients|FirstProgram|Jobs|NewSecret|Overload|PostgresPair|Rights|Securing|StartOnItsLog|TwoNodes)")
foreach(line ${list})
  string(REPLACE " " ";" traits "${line}")
  list(POP_FRONT traits name)
  set(alone OFF)
  if("alone" IN_LIST traits)
    set(alone ON)
  endif()
  set(labels cluster ${traits})
  add_test(NAME cluster.${name} COMMAND ${python} ${runner} --exactly ${name})
  set_tests_properties(cluster.${name} PROPERTIES
    ENVIRONMENT BELLWETHER_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
    LABELS "${labels}" RUN_SERIAL ${alone} TIMEOUT 1800 SKIP_RETURN_CODE 77)
  if(name MATCHES "${long_tests}" OR "slow" IN_LIST traits)
    set_tests_properties(cluster.${name} PROPERTIES COST 100)
  endif()
  if("vm" IN_LIST traits)
    set_tests_properties(cluster.${name} PROPERTIES TIMEOUT 5400)
  endif()
  if("go" IN_LIST traits)
    set_tests_properties(cluster.${name} PROPERTIES RESOURCE_LOCK go)
  endif()
endforeach()
