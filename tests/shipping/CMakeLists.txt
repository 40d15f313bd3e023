# The client library as other projects get it, and the programs as they are installed. Nobody installs a build with a sanitizer.
if(BELLWETHER_SANITIZE)
  return()
endif()
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
add_test(NAME shipping.abi COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/abi $<TARGET_FILE:bellwether_shared>)
add_test(NAME shipping.reference COMMAND Python3::Interpreter ${PROJECT_SOURCE_DIR}/tools/reference)
add_test(NAME shipping.tools COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/tools_test.py)
foreach(class Installed Included BuiltInside)
  add_test(NAME shipping.${class} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/user_test.py ${class})
endforeach()
foreach(class Programs Library)
  add_test(NAME shipping.runtime.${class} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/runtime_test.py ${class})
endforeach()
get_property(tests DIRECTORY PROPERTY TESTS)
set_tests_properties(${tests} PROPERTIES LABELS shipping SKIP_RETURN_CODE 77
  ENVIRONMENT "BELLWETHER_BUILD=${PROJECT_BINARY_DIR};BELLWETHER_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
set_tests_properties(shipping.BuiltInside PROPERTIES LABELS "shipping;thorough")  # compiles the library once more
