# The libraries that the client library stands on. Each comes from the system, and one message names all that are missing.

# Every build includes this file, also one inside another project, so the compiler is checked here.
if((CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
    OR (CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Bellwether needs GCC 16 or clang 22, but ${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. "
    "Name a newer compiler in CXX, and delete the build folder. On Debian, tools/toolchain installs one.")
endif()

find_package(Threads REQUIRED)
set(missing_packages)

# bellwether_library(NAME DEBIAN_PACKAGE HEADER [LIBRARY]): makes the target bellwether_NAME. The library's own CMake package is
# not used, since a project that includes this one may have a target of that name, with other settings.
function(bellwether_library name package header)
  string(TOUPPER BELLWETHER_${name} found)
  add_library(bellwether_${name} INTERFACE)
  find_path(${found}_INCLUDE ${header})
  target_include_directories(bellwether_${name} SYSTEM INTERFACE ${${found}_INCLUDE})
  if(ARGN)
    find_library(${found}_LIBRARY ${ARGN})
    target_link_libraries(bellwether_${name} INTERFACE ${${found}_LIBRARY})
  endif()
  mark_as_advanced(${found}_INCLUDE ${found}_LIBRARY)
  if(NOT ${found}_INCLUDE OR (ARGN AND NOT ${found}_LIBRARY))
    set(missing_packages ${missing_packages} ${package} PARENT_SCOPE)
  endif()
endfunction()

function(bellwether_demand_libraries)
  if(missing_packages)
    list(JOIN missing_packages " " missing_packages)
    message(FATAL_ERROR "Bellwether cannot be built, because the development files of some libraries were not found. "
      "On Debian they come by:\n  apt-get install ${missing_packages}")
  endif()
endfunction()

bellwether_library(asio libasio-dev asio.hpp)
bellwether_library(json nlohmann-json3-dev nlohmann/json.hpp)
bellwether_library(xxhash libxxhash-dev xxhash.h)

# Asio takes std::aligned_alloc only where a header of the standard library came before its own, so that one
# file could free by delete what another one took from aligned_alloc: one way for all files.
target_compile_definitions(bellwether_asio INTERFACE
  ASIO_STANDALONE ASIO_SEPARATE_COMPILATION ASIO_NO_DEPRECATED ASIO_DISABLE_STD_ALIGNED_ALLOC)
# Asio 1.22 knows of GCC alone that it has the coroutines of C++20.
target_compile_definitions(bellwether_asio INTERFACE
  $<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_CO_AWAIT=1> $<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_STD_COROUTINE=1>)
target_link_libraries(bellwether_asio INTERFACE Threads::Threads)

find_package(OpenSSL 3 QUIET)
if(NOT OPENSSL_FOUND)
  list(APPEND missing_packages libssl-dev)
endif()

find_package(ZLIB QUIET)
if(NOT TARGET ZLIB::ZLIB)
  list(APPEND missing_packages zlib1g-dev)
endif()

# Kafka's record batches are compressed with these libraries or with zlib, and ISA-L computes their CRC-32C.
bellwether_library(snappy libsnappy-dev snappy.h snappy)
bellwether_library(lz4 liblz4-dev lz4frame.h lz4)
bellwether_library(zstd libzstd-dev zstd.h zstd)
bellwether_library(isal libisal-dev isa-l/crc.h isal)
add_library(bellwether_packing INTERFACE)
target_link_libraries(bellwether_packing INTERFACE bellwether_snappy bellwether_lz4 bellwether_zstd bellwether_isal)
