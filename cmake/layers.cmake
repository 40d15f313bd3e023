# The layers that the client library is made of. The programs link the same objects, so nothing is compiled twice.
set(library_layers base access protocol codec records transport settings client_attempts client library)

# bellwether_layer(NAME SOURCES ... DEPENDS ...): one static library for one folder of src/, which units.cmake may join with others.
# Only the layers named in DEPENDS are linked, so the dependencies point one way; tests/layering checks the includes.
# The target is ${layer_prefix}NAME. That prefix is empty but inside of another project (included.cmake).
function(bellwether_layer name)
  cmake_parse_arguments(LAYER "" "" "SOURCES;DEPENDS;LIBRARIES" ${ARGN})
  set(target ${layer_prefix}${name})
  list(TRANSFORM LAYER_DEPENDS PREPEND "${layer_prefix}")
  add_library(${target} STATIC ${LAYER_SOURCES})
  target_link_libraries(${target} PUBLIC bellwether_compile_options ${LAYER_DEPENDS} ${LAYER_LIBRARIES})
  if(name IN_LIST library_layers)
    # With hidden names, code that fits into a shared library takes no more instructions than other code. A section for each
    # function lets the linker drop what only a node needs. GCC's unique symbols could not be made local in the static library.
    set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
    target_compile_options(${target} PRIVATE -fno-semantic-interposition -ffunction-sections $<$<CXX_COMPILER_ID:GNU>:-fno-gnu-unique>)
  endif()
endfunction()

# bellwether_works_without_descriptors(TARGET): the sanitizer's check of an object's type opens a pipe to see whether an
# address may be read, and takes a process that is out of file descriptors for one with a broken object.
function(bellwether_works_without_descriptors target)
  if(BELLWETHER_SANITIZE)
    target_compile_options(${layer_prefix}${target} PRIVATE -fno-sanitize=vptr)
  endif()
endfunction()

# bellwether_runs_once(TARGET): optimizes less, which saves a third of the compiler's time. This is for code that no message passes
# through, such as the parser of a command line.
function(bellwether_runs_once target)
  target_compile_options(${layer_prefix}${target} PRIVATE $<$<CONFIG:Release>:-O1>)
  set_property(TARGET ${layer_prefix}${target} PROPERTY BELLWETHER_RUNS_ONCE ON)
endfunction()
