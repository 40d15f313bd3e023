# cmake -DSOURCES=FOLDER -DBUILD_TYPE=TYPE -DOUTPUT=FILE -P version.cmake: writes the definition for base/version.hpp. Every build
# runs this script, which touches the file only if its text changes.
# Without a .git of their own the sources may be inside another repository, whose commit says nothing about them.
if(EXISTS ${SOURCES}/.git)
  execute_process(COMMAND git describe --always --abbrev=8 --exclude=* "--dirty=, modified" WORKING_DIRECTORY ${SOURCES}
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT "${commit}" STREQUAL "")
  list(APPEND notes "commit ${commit}")
endif()
# The benchmarks refuse a program with these words.
if(BUILD_TYPE STREQUAL Quick)
  list(APPEND notes "quick build")
endif()
if(notes)
  list(JOIN notes ", " notes)
  set(suffix " (${notes})")
endif()
file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
#include "base/version.hpp"
const char* bellwether::version_with_commit() { return BELLWETHER_VERSION "@suffix@"; }
]])
