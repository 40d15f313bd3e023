# The examples in C++. README.md says how to build them.
cmake_minimum_required(VERSION 4.4)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
project(bellwether_examples LANGUAGES CXX)

set(BELLWETHER_GIT "" CACHE STRING "A git URL to build the library from; without it the installed library is used")
set(BELLWETHER_GIT_TAG main CACHE STRING "The branch, tag or commit at that URL")

if(TARGET bellwether::client)
  # The examples are built as a part of Bellwether itself.
elseif(BELLWETHER_GIT)
  include(FetchContent)
  FetchContent_Declare(bellwether GIT_REPOSITORY ${BELLWETHER_GIT} GIT_TAG ${BELLWETHER_GIT_TAG})
  FetchContent_MakeAvailable(bellwether)
else()
  find_package(bellwether 0.1 REQUIRED)
endif()

add_custom_target(examples)
function(add_example name source)
  add_executable(example-${name} ${source})
  target_link_libraries(example-${name} PRIVATE bellwether::client ${ARGN})
  add_dependencies(examples example-${name})
endfunction()

add_example(worker worker/worker.cpp)
add_example(job job/job.cpp)
add_example(config config/config.cpp)
add_example(peers peers/peers.cpp)

find_package(PkgConfig QUIET)
if(PKG_CONFIG_FOUND)
  pkg_check_modules(httplib QUIET IMPORTED_TARGET cpp-httplib)
endif()
if(httplib_FOUND)
  add_example(orders orders/orders.cpp PkgConfig::httplib)
else()
  message(STATUS "example-orders is left out, because it needs cpp-httplib (Debian: libcpp-httplib-dev, pkgconf)")
endif()
