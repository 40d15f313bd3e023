# The build inside of another project, by FetchContent or add_subdirectory: bellwether::client and nothing else. Variables and
# properties of a folder end with it, but names of targets and the cache are shared, so all of ours begin with `bellwether`.
set(PROJECT_VERSION ${bellwether_version})
set(layer_prefix bellwether_)

# The other project chooses the compiler, the optimization and the sanitizers. Its own Asio and nlohmann/json, its checks of its
# sources and its choice against exceptions are not meant for our sources.
set_property(DIRECTORY PROPERTY INCLUDE_DIRECTORIES "")
set_property(DIRECTORY PROPERTY LINK_LIBRARIES "")
get_property(definitions DIRECTORY PROPERTY COMPILE_DEFINITIONS)
list(FILTER definitions EXCLUDE REGEX "^(ASIO|JSON|NLOHMANN)_")
set_property(DIRECTORY PROPERTY COMPILE_DEFINITIONS ${definitions})
foreach(tool CXX_CLANG_TIDY CXX_CPPCHECK CXX_INCLUDE_WHAT_YOU_USE AUTOMOC AUTOUIC AUTORCC)
  set(CMAKE_${tool} "")
endforeach()
add_library(bellwether_compile_options INTERFACE)
target_compile_options(bellwether_compile_options INTERFACE -w -fexceptions -frtti)
# The layers are joined as machine code (client.cmake), which objects for link-time optimization do not hold.
target_compile_options(bellwether_compile_options INTERFACE -fno-lto)
target_include_directories(bellwether_compile_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_definitions(bellwether_compile_options INTERFACE BELLWETHER_VERSION="${bellwether_version}")
set(CMAKE_UNITY_BUILD ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

include(${CMAKE_CURRENT_LIST_DIR}/client_libraries.cmake)
bellwether_demand_libraries()
include(${CMAKE_CURRENT_LIST_DIR}/layers.cmake)
foreach(folder base access protocol records transport settings client library)
  add_subdirectory(src/${folder} EXCLUDE_FROM_ALL)
endforeach()
