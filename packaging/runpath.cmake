# Where the programs look for their copies of libstdc++ and libgcc_s. The build and the installation both include this file.
#
# The relative entry lets an installation be moved. The dynamic linker ignores it in a program that has a file capability, so an
# absolute entry follows. The prefix is known only at installation, where an entry can be replaced but cannot grow. Trailing
# slashes, which the dynamic linker drops, reserve the space.
set(relative_runpath "$ORIGIN/../libexec/bellwether")
string(REPEAT / 256 runpath_reserve)
set(linked_runpath "${relative_runpath}:/usr/libexec/bellwether${runpath_reserve}")

# Gives the installed programs the absolute entry for their prefix.
function(set_installed_runpath)
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
  cmake_path(APPEND prefix libexec/bellwether OUTPUT_VARIABLE folder)
  set(programs ${CMAKE_INSTALL_MANIFEST_FILES})
  list(FILTER programs INCLUDE REGEX "/bin/bellwether[^/]*$")
  foreach(program IN LISTS programs)
    # A program that was up to date has not been replaced. It may be running, and then cannot be written.
    set(installed "$ENV{DESTDIR}${program}")
    file(COPY_FILE "${installed}" "${installed}.new")
    file(RPATH_CHANGE FILE "${installed}.new" OLD_RPATH "${linked_runpath}" NEW_RPATH "${relative_runpath}:${folder}")
    file(RENAME "${installed}.new" "${installed}")
  endforeach()
endfunction()
