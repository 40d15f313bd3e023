# Joins the layers into a few large units, and the suites of unit tests into a few programs. Each unit costs the compiler about ten
# seconds for the templates of the libraries, however short its own code is.
#
# The members of a row stay apart without BELLWETHER_UNITY, and while one of them has an edited file (tools/build --edited). So an
# edit costs only the layers and the suite that its test needs.

# Sets `result` to the full paths of a target's sources.
function(bellwether_sources_of result target)
  get_property(folder TARGET ${target} PROPERTY SOURCE_DIR)
  get_property(sources TARGET ${target} PROPERTY SOURCES)
  set(paths)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE)
    list(APPEND paths ${source})
  endforeach()
  set(${result} ${paths} PARENT_SCOPE)
endfunction()

# Sets `result` to whether these targets are compiled together. A header belongs to the source of its name, or else to its folder.
function(bellwether_may_join result)
  set(${result} ${BELLWETHER_UNITY} PARENT_SCOPE)
  foreach(member ${ARGN})
    bellwether_sources_of(sources ${member})
    list(TRANSFORM sources REPLACE "/[^/]*$" "" OUTPUT_VARIABLE folders)
    foreach(edited ${BELLWETHER_EDITED})
      string(REGEX REPLACE "\\.hpp$" .cpp source ${PROJECT_SOURCE_DIR}/${edited})
      cmake_path(GET source PARENT_PATH folder)
      if(source IN_LIST sources OR (edited MATCHES "\\.hpp$" AND NOT EXISTS ${source} AND folder IN_LIST folders))
        set(${result} OFF PARENT_SCOPE)
      endif()
    endforeach()
  endforeach()
endfunction()

# bellwether_take_sources(HOST MEMBER...): the host compiles the members' sources, with their flags and libraries.
function(bellwether_take_sources host)
  foreach(member ${ARGN})
    bellwether_sources_of(sources ${member})
    target_sources(${host} PRIVATE ${sources})
    foreach(source ${sources})
      get_property(is_alone SOURCE ${source} TARGET_DIRECTORY ${member} PROPERTY SKIP_UNITY_BUILD_INCLUSION)
      if(is_alone)
        set_property(SOURCE ${source} TARGET_DIRECTORY ${host} PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
      endif()
    endforeach()
    get_property(options TARGET ${member} PROPERTY COMPILE_OPTIONS)
    target_compile_options(${host} PRIVATE ${options})
    get_property(libraries TARGET ${member} PROPERTY LINK_LIBRARIES)
    get_property(linked TARGET ${host} PROPERTY LINK_LIBRARIES)
    list(REMOVE_ITEM libraries ${host} ${ARGN} ${linked})
    target_link_libraries(${host} PRIVATE ${libraries})
  endforeach()
endfunction()

# bellwether_unit(LAYER...): the first layer compiles all of them, and the others become empty libraries that lead to it.
# In a large unit GCC inlines less, so a release build joins only the layers that no message passes through.
function(bellwether_unit)
  set(members)
  foreach(layer ${ARGN})
    get_property(runs_once TARGET ${layer} PROPERTY BELLWETHER_RUNS_ONCE)
    if(runs_once OR NOT CMAKE_BUILD_TYPE MATCHES "^[Rr][Ee][Ll]")
      list(APPEND members ${layer})
    endif()
  endforeach()
  bellwether_may_join(joins ${members})
  if(NOT joins OR NOT members)
    return()
  endif()
  list(POP_FRONT members host)
  bellwether_take_sources(${host} ${members})
  set_property(TARGET ${host} PROPERTY UNITY_BUILD_MODE BATCH)
  foreach(member ${members})
    # CMake demands a source, and compiles none with this suffix.
    set_target_properties(${member} PROPERTIES SOURCES ${CMAKE_CURRENT_FUNCTION_LIST_FILE} LINKER_LANGUAGE CXX)
    set_property(TARGET ${member} APPEND PROPERTY INTERFACE_LINK_LIBRARIES $<LINK_ONLY:${host}>)
  endforeach()
endfunction()

# bellwether_test_program(NAME SHARDS N SUITES ...): one program with the tests of all these suites.
function(bellwether_test_program name)
  cmake_parse_arguments(PROGRAM "" "SHARDS" "SUITES" ${ARGN})
  bellwether_may_join(joins ${PROGRAM_SUITES})
  if(joins)
    add_executable(${name})
    bellwether_test_code(${name})
    bellwether_take_sources(${name} ${PROGRAM_SUITES})
    # The linker keeps the first copy of each template. The tests run a third faster if that is not their own, which is not optimized.
    target_link_options(${name} PRIVATE LINKER:--whole-archive $<TARGET_FILE:state> $<TARGET_FILE:base> LINKER:--no-whole-archive)
    target_link_libraries(${name} PRIVATE $<LINK_ONLY:state>)
    set_target_properties(${PROGRAM_SUITES} PROPERTIES EXCLUDE_FROM_ALL ON)
    list(REMOVE_ITEM test_programs ${PROGRAM_SUITES})
    set(test_programs ${test_programs} ${name} PARENT_SCOPE)
    set_property(TARGET ${name} PROPERTY BELLWETHER_SHARDS ${PROGRAM_SHARDS})
  endif()
endfunction()

# A row lists its layers from the lowest upwards. The compiler should need less than 3 GiB for it, which tools/jobs assumes.
# kafka has a row because it is otherwise three units. A layer without a row, such as node or producer, stays by itself.
bellwether_unit(base access protocol codec records transport settings client_attempts client)
bellwether_unit(state compaction timers election replication storage node_hello)
bellwether_unit(backup bucket_settings bucket json_input redrive registry_state)
bellwether_unit(metrics tracing service login_settings login node_options grpc http native syslog)
bellwether_unit(catalog consul dns problems etcd agent)
bellwether_unit(schema_base schema_avro schema_protobuf schema_json schema registry)
bellwether_unit(kafka)
bellwether_unit(ctl_decisions ctl_schemas ctl_login ctl)

if(BELLWETHER_TESTS)
  get_property(test_programs GLOBAL PROPERTY BELLWETHER_SUITES)
  bellwether_test_program(client_tests SHARDS 4 SUITES base_test access_test protocol_test codec_test records_test transport_test
    settings_test client_test library_test producer_test)
  bellwether_test_program(core_tests SHARDS 6 SUITES state_test compaction_test timers_test election_test replication_test
    storage_test backup_test bucket_test power_cut_test)
  bellwether_test_program(node_tests SHARDS 2 SUITES metrics_test tracing_test service_test login_test node_test agent_test)
  bellwether_test_program(kafka_tests SHARDS 2 SUITES kafka_test share_test)
  bellwether_test_program(api_tests SHARDS 2 SUITES http_test grpc_test syslog_test catalog_test consul_test dns_test problems_test
    etcd_test)
  bellwether_test_program(schema_tests SHARDS 2 SUITES decoded_json_test avro_test schema_protobuf_test schema_json_test registry_test
    ctl_test schema_transfer_test)
  bellwether_test_program(simulator_tests SHARDS 10 SUITES simulation_test scenarios_test runner_test)
  foreach(program ${test_programs})
    bellwether_run_in_ctest(${program})
  endforeach()
endif()
