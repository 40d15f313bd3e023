# The library against real nodes. tests/cluster/clients/library_test.py starts these, and this program for each suite of its cases.
add_executable(library_cases append_cases.cpp follow_cases.cpp key_cases.cpp lead_cases.cpp opening_cases.cpp process_cases.cpp
  login_cases.cpp service_cases.cpp stage.cpp)
target_link_libraries(library_cases PRIVATE library)
bellwether_test_code(library_cases)

add_executable(library_application application.cpp)
target_link_libraries(library_application PRIVATE library)
