# Lets a shared library run with Debian's libstdc++ and libgcc_s, which are older than the compiler's.
#
# The library cannot bring a copy as the programs do, because its program has already loaded the system's. Nor can it contain a whole
# one, because the two would disagree about exceptions in flight, locales and error categories. So it is linked against Debian's
# libstdc++ first, and takes only the functions that are missing there from the compiler's static libraries, as hidden symbols. Red
# Hat's toolsets do the same with libstdc++_nonshared.a. tests/shipping/runtime_test.py checks that no shared state comes with them.
function(link_against_debians_runtime target)
  # The link libstdc++.so.6 may lead to a newer file that belongs to no package.
  execute_process(COMMAND dpkg-query --search "/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libstdc++.so.6.*" OUTPUT_VARIABLE owner ERROR_QUIET)
  if(owner MATCHES ": (/[^\n]+)")
    target_link_libraries(${target} PRIVATE ${CMAKE_MATCH_1} -lgcc)
    target_link_options(${target} PRIVATE -static-libstdc++ LINKER:--exclude-libs,libstdc++.a)
  endif()
endfunction()
