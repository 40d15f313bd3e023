cmake_minimum_required(VERSION 4.4)

file(STRINGS include/bellwether/version.hpp bellwether_version REGEX "^#define BELLWETHER_VERSION_")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/bellwether/version.hpp)
list(TRANSFORM bellwether_version REPLACE ".* " "")
list(JOIN bellwether_version . bellwether_version)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# No source uses modules, and the scan for them would preprocess each file twice.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

if(NOT CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
  # A version in this line would become that of an including project which has none.
  project(bellwether LANGUAGES CXX)
  include(cmake/included.cmake)
  return()
endif()
project(bellwether VERSION ${bellwether_version} DESCRIPTION "A self-contained cluster with a durable log, a key-value store and locks"
  LANGUAGES C CXX)

option(BELLWETHER_STRICT "Turn on the compiler's warnings and make them errors" OFF)
option(BELLWETHER_UNITY "Compile the source files in a few large units (cmake/units.cmake)" ON)
set(BELLWETHER_EDITED "" CACHE STRING "Files to compile apart from their unit, relative to the top folder")
option(BELLWETHER_STATIC "Link every library but the C library statically (tools/archive)" OFF)
option(BELLWETHER_TESTS "Build the tests" ON)
set(BELLWETHER_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize=: address,undefined or thread")
option(BELLWETHER_SANITIZE_QUICKLY "Check pointers for undefined behaviour only in the layers that parse input" OFF)
option(BELLWETHER_FUZZ "Build the fuzz targets as fuzzers of libFuzzer (clang)" OFF)

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME programs)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

include(cmake/compiler.cmake)
include(cmake/libraries.cmake)
include(cmake/layers.cmake)
include(cmake/tests.cmake)

if(BELLWETHER_TESTS)
  enable_testing()
endif()

add_subdirectory(src)
add_subdirectory(tools)
if(BELLWETHER_TESTS)
  add_subdirectory(tests)
endif()
add_subdirectory(packaging)
include(cmake/sanitized_layers.cmake)
include(cmake/units.cmake)
include(cmake/edited.cmake)
include(cmake/headers.cmake)
