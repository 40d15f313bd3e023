# What is installed beside the programs, and the Debian packages. tools/package builds all of it.
set(described ${CMAKE_BINARY_DIR}/packaging)
# The project has no mailbox, and the domain .invalid is reserved for such cases. identity.cmake takes the packager's address.
set(CPACK_PACKAGE_CONTACT "Bellwether's authors <packages@bellwether.invalid>")
if(BELLWETHER_SANITIZE)
  return()  # nobody installs those
endif()
find_package(Python3 3.15 COMPONENTS Interpreter)
if(Python3_FOUND)
  file(GLOB own_pages CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/man/*.roff)
  add_custom_command(OUTPUT ${described}/man/bellwether-node.1
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/describe.py --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} --out ${described}
    DEPENDS bellwether-node bellwether-producer bellwetherctl bellwether-bench describe.py ${own_pages} VERBATIM)
  add_custom_target(packaging ALL DEPENDS ${described}/man/bellwether-node.1)
  add_dependencies(packaging bellwether_static bellwether_shared)
endif()

# Manual pages and completions are there once target `packaging` was built. Where the programs are installed is known when
# they are: to /usr, the configuration belongs to /etc.
file(CONFIGURE OUTPUT ${described}/changelog CONTENT "bellwether (${PROJECT_VERSION}) unstable; urgency=medium

  * The history is that of the sources.

 -- ${CPACK_PACKAGE_CONTACT}  Sun, 22 Nov 2026 00:00:00 +0000
")
install(CODE "set(source \"${CMAKE_CURRENT_SOURCE_DIR}\")\nset(built \"${described}\")")
install(SCRIPT install.cmake)
install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/ARCHITECTURE.md ${PROJECT_SOURCE_DIR}/CONTRIBUTING.md
  ${PROJECT_SOURCE_DIR}/CHANGELOG.md ${PROJECT_SOURCE_DIR}/SECURITY.md DESTINATION share/doc/bellwether)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs DESTINATION share/doc/bellwether)  # which the README leads to
install(FILES ${PROJECT_SOURCE_DIR}/LICENSE DESTINATION share/doc/bellwether RENAME copyright)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/deploy/ DESTINATION share/doc/bellwether/examples)

# The programs look for the compiler's runtime in libexec/bellwether (runpath.cmake). libgcc_s is part of it, because std::format calls
# __extendbfsf2, which Debian 12's libgcc_s lacks.
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so OUTPUT_VARIABLE libstdcxx OUTPUT_STRIP_TRAILING_WHITESPACE)
execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libgcc_s.so.1 OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
if(NOT BELLWETHER_STATIC AND IS_ABSOLUTE "${libstdcxx}")
  file(MAKE_DIRECTORY ${described})
  execute_process(COMMAND ${CMAKE_STRIP} -o ${described}/libstdc++.so.6 ${libstdcxx} COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${CMAKE_STRIP} -o ${described}/libgcc_s.so.1 ${libgcc} COMMAND_ERROR_IS_FATAL ANY)
  install(FILES ${described}/libstdc++.so.6 ${described}/libgcc_s.so.1 DESTINATION libexec/bellwether)
  # Both libraries come from GCC, and this file covers all of it.
  install(FILES /usr/share/doc/libstdc++6/copyright DESTINATION share/doc/bellwether RENAME copyright.gcc OPTIONAL)
  install(SCRIPT runpath.cmake CODE "set_installed_runpath()")
endif()

include(library/library.cmake)

# One Debian package for each component of the installation.
set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_PACKAGE_NAME bellwether)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_SET_DESTDIR ON)
set(CPACK_CUSTOM_INSTALL_VARIABLES for_debian=ON)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/identity.cmake)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
find_program(DPKG_SHLIBDEPS dpkg-shlibdeps)
if(DPKG_SHLIBDEPS)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  # The dynamic linker may prefer the compiler's own libgcc and libstdc++, which belong to no package.
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})
endif()
# CPack would put a summary in front of every description. Without one, the first line of each is its summary.
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")

set(CPACK_DEBIAN_PROGRAMS_PACKAGE_NAME bellwether)
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_SECTION net)
# A node verifies the certificate of a bucket or a collector of traces by the system's authorities.
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_RECOMMENDS ca-certificates)
set(CPACK_DEBIAN_PROGRAMS_DESCRIPTION "cluster with a durable log, a key-value store and locks
Nodes find each other over TCP, elect a master among themselves, and survive
its death without losing or doubling a message that was acknowledged. There is
no Consul, etcd or ZooKeeper beside it. A node is a service bellwether@NAME,
which is not started before somebody wants it.")
set(CPACK_DEBIAN_PROGRAMS_PACKAGE_CONTROL_EXTRA
  ${CMAKE_CURRENT_SOURCE_DIR}/postinst ${CMAKE_CURRENT_SOURCE_DIR}/prerm ${CMAKE_CURRENT_SOURCE_DIR}/postrm)

set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME ${library_package})
set(CPACK_DEBIAN_LIBRARY_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "C++ client of Bellwether's clusters, shared library
Programs use it to append to logs exactly once, to follow logs, to read and
write keys, to take the lead, and to find services.")
# A package that is built against this version depends on this one or a later one.
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY >=)

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libbellwether-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_DESCRIPTION "C++ client of Bellwether's clusters, development files
Headers, the static library, files for CMake and pkg-config, the guide,
and examples in several languages.")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS
  "${library_package} (= ${PROJECT_VERSION}), libssl-dev, zlib1g-dev, libsnappy-dev, liblz4-dev, libzstd-dev, libisal-dev")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SUGGESTS bellwether)
include(CPack)
