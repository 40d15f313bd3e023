# Sets the packages' version and maintainer. CPack reads this file at each run, so neither depends on when the build was configured.
#
# A version is RELEASE+TIME.COMMIT, so that apt takes a later commit for an upgrade. Unlike a count of commits, the commit's time
# is also right in a shallow clone. Sources that are modified or have no history get the time of the build, and no commit.
get_filename_component(sources ${CMAKE_CURRENT_LIST_DIR} DIRECTORY)
string(TIMESTAMP revision %Y%m%d%H%M%S UTC)
if(EXISTS ${sources}/.git)
  execute_process(COMMAND git diff --quiet HEAD WORKING_DIRECTORY ${sources} RESULT_VARIABLE differs ERROR_QUIET)
  if(differs EQUAL 0)
    execute_process(COMMAND env TZ=UTC git log -1 --no-show-signature --abbrev=8 --date=format-local:%Y%m%d%H%M%S --format=%cd.%h
      WORKING_DIRECTORY ${sources} OUTPUT_VARIABLE revision OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  endif()
endif()
set(CPACK_DEBIAN_PACKAGE_VERSION ${CPACK_PACKAGE_VERSION}+${revision})
string(REPLACE "(= ${CPACK_PACKAGE_VERSION})" "(= ${CPACK_DEBIAN_PACKAGE_VERSION})"
  CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "${CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS}")

if(NOT "$ENV{DEBFULLNAME}" STREQUAL "" AND "$ENV{DEBEMAIL}" MATCHES "[^< ]+@[^> ]+")
  set(CPACK_DEBIAN_PACKAGE_MAINTAINER "$ENV{DEBFULLNAME} <${CMAKE_MATCH_0}>")
endif()
