# The client library's part of the installation: the component `library` is what a program needs to run, and `development` is what
# it needs to be built.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(library_package libbellwether${PROJECT_VERSION_MAJOR})
set(cmake_folder ${CMAKE_INSTALL_LIBDIR}/cmake/bellwether)

include(${CMAKE_CURRENT_LIST_DIR}/runtime.cmake)
link_against_debians_runtime(bellwether_shared)

install(TARGETS bellwether_shared bellwether_static
  LIBRARY COMPONENT library NAMELINK_COMPONENT development
  ARCHIVE COMPONENT development)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/include/bellwether TYPE INCLUDE COMPONENT development)

configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/bellwether-config.cmake.in ${described}/bellwether-config.cmake
  INSTALL_DESTINATION ${cmake_folder} PATH_VARS CMAKE_INSTALL_LIBDIR CMAKE_INSTALL_INCLUDEDIR
  NO_SET_AND_CHECK_MACRO NO_CHECK_REQUIRED_COMPONENTS_MACRO)
write_basic_package_version_file(${described}/bellwether-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${described}/bellwether-config.cmake ${described}/bellwether-config-version.cmake
  DESTINATION ${cmake_folder} COMPONENT development)

# The file for pkg-config names the prefix, which is known only when it is installed.
install(CODE "
  set(version ${PROJECT_VERSION})
  get_filename_component(prefix \"\${CMAKE_INSTALL_PREFIX}\" ABSOLUTE)
  cmake_path(APPEND prefix \"${CMAKE_INSTALL_LIBDIR}\" OUTPUT_VARIABLE libdir)
  cmake_path(APPEND prefix \"${CMAKE_INSTALL_INCLUDEDIR}\" OUTPUT_VARIABLE includedir)
  configure_file(\"${CMAKE_CURRENT_LIST_DIR}/bellwether.pc.in\" \"${described}/bellwether.pc\" @ONLY)" COMPONENT development)
install(FILES ${described}/bellwether.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)

install(FILES ${PROJECT_SOURCE_DIR}/docs/library.md
  DESTINATION share/doc/libbellwether-dev/docs COMPONENT development)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples DESTINATION share/doc/libbellwether-dev USE_SOURCE_PERMISSIONS COMPONENT development
  REGEX "/examples/(.*/)?(build|node_modules|__pycache__)$" EXCLUDE)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/libbellwether-dev RENAME copyright COMPONENT development)
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/${library_package} RENAME copyright COMPONENT library)
