# The libraries that the programs and tests stand on, beside those of the client library. Each comes from the system.
if(BELLWETHER_STATIC)
  set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
  add_link_options(-static-libstdc++ -static-libgcc)
else()
  # Debian's libstdc++ and libgcc_s are older than the compiler's, so the installation brings copies (packaging/CMakeLists.txt). Linking
  # libstdc++ statically would give Debian's libraries a second one, and std::call_once would crash inside libprotobuf.
  # CMAKE_INSTALL_RPATH would add an empty entry to the programs in the build folder, which stands for the working directory.
  include(${PROJECT_SOURCE_DIR}/packaging/runpath.cmake)
  add_link_options("$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:LINKER:-rpath,${linked_runpath}>")
endif()

include(${CMAKE_CURRENT_LIST_DIR}/client_libraries.cmake)
add_library(nlohmann_json::nlohmann_json ALIAS bellwether_json)

# Only the core of prometheus-cpp is used, so that the dependencies of its servers and clients are not needed.
bellwether_library(prometheus prometheus-cpp-dev prometheus/text_serializer.h prometheus-cpp-core)
bellwether_library(nghttp2 libnghttp2-dev nghttp2/nghttp2.h nghttp2)
bellwether_library(expat libexpat1-dev expat.h expat)
bellwether_library(jansson libjansson-dev jansson.h jansson)
bellwether_library(cjose libcjose-dev cjose/cjose.h cjose)
target_link_libraries(bellwether_cjose INTERFACE bellwether_jansson OpenSSL::Crypto)
bellwether_library(ldns libldns-dev ldns/ldns.h ldns)
target_link_libraries(bellwether_ldns INTERFACE OpenSSL::SSL)

bellwether_library(re2 libre2-dev re2/re2.h re2)
if(BELLWETHER_STATIC)
  # Debian 13 builds OpenSSL with zlib and Zstandard, and LZ4 with xxHash.
  target_link_libraries(OpenSSL::Crypto INTERFACE ZLIB::ZLIB bellwether_zstd)
  find_library(xxhash_file xxhash REQUIRED)
  target_link_libraries(bellwether_lz4 INTERFACE ${xxhash_file})
  # Since 2023 RE2 depends on dozens of Abseil's libraries.
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(re2_package REQUIRED re2)
  list(FILTER re2_package_STATIC_LIBRARIES INCLUDE REGEX "^absl_")
  foreach(name IN LISTS re2_package_STATIC_LIBRARIES)
    find_library(${name}_file ${name} REQUIRED)
    target_link_libraries(bellwether_re2 INTERFACE ${${name}_file})
  endforeach()
endif()

# Debian 12 has llhttp only as C sources. Later releases and other systems have a library.
find_path(LLHTTP_SOURCES llhttp.c PATHS /usr/share/llhttp)
find_path(LLHTTP_INCLUDE llhttp.h PATHS /usr/share/include/llhttp)
if(LLHTTP_SOURCES AND LLHTTP_INCLUDE)
  add_library(bellwether_llhttp STATIC ${LLHTTP_SOURCES}/api.c ${LLHTTP_SOURCES}/http.c ${LLHTTP_SOURCES}/llhttp.c)
  set_target_properties(bellwether_llhttp PROPERTIES UNITY_BUILD OFF)  # its files define the same names
  target_include_directories(bellwether_llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE})
else()
  bellwether_library(llhttp "libllhttp-dev (or node-llhttp on Debian 12)" llhttp.h llhttp)
endif()

# Newer releases of protobuf depend on Abseil, which only their own CMake package knows. Debian has no such package.
find_package(Protobuf CONFIG QUIET)
if(NOT Protobuf_FOUND)
  find_package(Protobuf 3.21 MODULE QUIET)
endif()
if(NOT Protobuf_FOUND OR NOT TARGET protobuf::protoc)
  list(APPEND missing_packages libprotobuf-dev protobuf-compiler)
endif()
# The parser of .proto files is part of libprotobuf, but Debian ships its header with libprotoc.
bellwether_library(protobuf_parser libprotoc-dev google/protobuf/compiler/parser.h)

if(BELLWETHER_STATIC)
  # Debian has no static spdlog or fmt, but both also work as headers alone.
  bellwether_library(spdlog libspdlog-dev spdlog/spdlog.h)
  target_compile_definitions(bellwether_spdlog INTERFACE SPDLOG_FMT_EXTERNAL FMT_HEADER_ONLY)
else()
  find_package(spdlog QUIET)
  if(spdlog_FOUND)
    add_library(bellwether_spdlog ALIAS spdlog::spdlog)
  else()
    list(APPEND missing_packages libspdlog-dev)
  endif()
endif()

if(BELLWETHER_TESTS)
  find_package(GTest QUIET)
  if(NOT TARGET GTest::gmock)
    list(APPEND missing_packages libgtest-dev libgmock-dev)
  endif()
endif()
bellwether_demand_libraries()
