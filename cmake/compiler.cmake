# How every target of this project is compiled: strict warnings and sanitizers on request, ccache where present.
add_library(bellwether_compile_options INTERFACE)
if(BELLWETHER_STRICT)
  target_compile_options(bellwether_compile_options INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror)
else()
  # Each new compiler has new warnings, and a user who builds the programs can do nothing about them.
  target_compile_options(bellwether_compile_options INTERFACE -w)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND BELLWETHER_SANITIZE STREQUAL "thread")
  # The thread sanitizer does not understand Asio's fences. It understands the mutex of Asio's queue, which orders the same.
  target_compile_options(bellwether_compile_options INTERFACE -Wno-tsan)
endif()
target_include_directories(bellwether_compile_options INTERFACE ${PROJECT_SOURCE_DIR}/src)
target_compile_definitions(bellwether_compile_options INTERFACE BELLWETHER_VERSION="${PROJECT_VERSION}")

if(BELLWETHER_SANITIZE)
  add_compile_options(-fsanitize=${BELLWETHER_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${BELLWETHER_SANITIZE})
  # The undefined sanitizer's checks of pointers nearly double the compiler's time, and its other checks cost almost nothing.
  # sanitized_layers.cmake turns them on again for the parsers, except for vptr, which concerns no input.
  set(pointer_checks null,alignment,pointer-overflow,object-size)
  if(BELLWETHER_SANITIZE_QUICKLY)
    add_compile_options(-fno-sanitize=${pointer_checks},vptr)
  endif()
endif()

# By default GCC begins to collect its garbage at 256 MiB, which every unit here exceeds while it parses. The machine code is the same.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=655360>)

if(BELLWETHER_FUZZ)  # what is compiled tells the fuzzer which way it went
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# Most of the compiler's time goes into the templates of the libraries, which it parses, instantiates and optimizes anew in each
# unit. So a target is one unit, and units.cmake joins targets. The names in a unit's anonymous namespaces must differ, for which each
# test file has its own namespace.
if(BELLWETHER_UNITY)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
  # GCC takes all but the first of the files for headers, in which a type of an anonymous namespace would be a mistake.
  target_compile_options(bellwether_compile_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
  # clang also reports a local name that shadows one from another file of the unit.
  target_compile_options(bellwether_compile_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-shadow>)
endif()

# A checkout in another folder finds what was compiled in this one: no object file holds the folder's name.
add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
find_program(BELLWETHER_CCACHE ccache)
if(BELLWETHER_CCACHE)
  # ccache takes a precompiled header only with this sloppiness, which is harmless while no source uses __DATE__ or __TIME__.
  set(ccache_settings CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=pch_defines,time_macros)
  # ccache cannot tell that a script named c++ runs GCC. It would then refuse the precompiled header of another checkout,
  # and all unit tests would be compiled again.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    list(APPEND ccache_settings CCACHE_COMPILERTYPE=gcc)
  endif()
  set(ccache_command ${CMAKE_COMMAND} -E env ${ccache_settings} ${BELLWETHER_CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${ccache_command})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${ccache_command})
endif()
