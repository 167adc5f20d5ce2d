# cmake --install build/release --prefix DIR installs everything below DIR: the component `holdfast` has the programs,
# `dev` what a program needs that links the log (docs/program/cpp.md).  `system` is what only the machine's own folders have a
# use for; it goes into the Debian package, which `cpack --config build/release/CPackConfig.cmake` makes, and nowhere else.
include(GNUInstallDirs)
set(share ${CMAKE_INSTALL_DATADIR}/holdfast)
set(from ${PROJECT_SOURCE_DIR}/tools/package)

# --- the programs: the daemon, the command line, and what reads flight records and recordings
install(TARGETS holdfast holdfastd holdfast-sim RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT holdfast)
if(TARGET holdfast-sim-exec)
  install(TARGETS holdfast-sim-exec RUNTIME DESTINATION libexec/holdfast COMPONENT holdfast)
endif()
if(HOLDFAST_RUNTIME)
  install(FILES ${HOLDFAST_RUNTIME} DESTINATION libexec/holdfast RENAME libstdc++.so.6 COMPONENT holdfast)
  # CMake strips only targets, and a compiler's library may have 20 MB of debugging data.
  install(CODE "
    if(CMAKE_INSTALL_DO_STRIP)
      execute_process(COMMAND \"${CMAKE_STRIP}\" \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/libexec/holdfast/libstdc++.so.6\"
                      COMMAND_ERROR_IS_FATAL ANY)
    endif()" COMPONENT holdfast)
  # Otherwise CMake reserves room for this path with empty entries, which mean the current directory.
  set_target_properties(holdfast holdfastd holdfast-sim PROPERTIES
    BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../libexec/holdfast")
  if(TARGET holdfast-sim-exec)
    # It is installed in libexec/holdfast, but built in bin.
    set_target_properties(holdfast-sim-exec PROPERTIES
      BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../../libexec/holdfast;$ORIGIN/../libexec/holdfast")
  endif()
endif()
set(manual ${PROJECT_BINARY_DIR}/manual)
install(FILES ${manual}/holdfast.1.gz ${manual}/holdfast-sim.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT holdfast)
install(FILES ${manual}/holdfastd.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 COMPONENT holdfast)
install(FILES ${manual}/holdfast ${manual}/holdfastd ${manual}/holdfast-sim
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT holdfast)
install(FILES ${manual}/_holdfast ${manual}/_holdfastd ${manual}/_holdfast-sim
        DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions COMPONENT holdfast)
install(FILES ${manual}/holdfast.fish ${manual}/holdfastd.fish ${manual}/holdfast-sim.fish
        DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d COMPONENT holdfast)
set(documents ${PROJECT_SOURCE_DIR}/docs)
set(proto ${PROJECT_SOURCE_DIR}/real/endpoints/grpc/holdfast.proto)
install(DIRECTORY ${documents}/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/holdfast COMPONENT holdfast)
install(FILES ${documents}/monitoring/grafana.json ${documents}/monitoring/alerts.yml
              ${documents}/monitoring/prometheus.yml ${proto}
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/holdfast COMPONENT holdfast)
install(FILES ${from}/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/holdfast COMPONENT holdfast)
# The chart's alerts.yml is a link, which would dangle in the package.
install(DIRECTORY ${from}/chart DESTINATION ${share} COMPONENT holdfast
        PATTERN alerts.yml EXCLUDE PATTERN start.sh EXCLUDE)
install(PROGRAMS ${from}/chart/start.sh DESTINATION ${share}/chart COMPONENT holdfast)
install(FILES ${documents}/monitoring/alerts.yml DESTINATION ${share}/chart COMPONENT holdfast)

install(FILES ${from}/holdfastd@.service ${from}/holdfast-backup@.service ${from}/holdfast-backup@.timer
        DESTINATION /usr/lib/systemd/system COMPONENT system EXCLUDE_FROM_ALL)
install(PROGRAMS ${from}/scheduled-backup DESTINATION /usr/libexec/holdfast COMPONENT system EXCLUDE_FROM_ALL)
install(FILES ${from}/lintian-overrides DESTINATION /usr/share/lintian/overrides RENAME holdfast COMPONENT system EXCLUDE_FROM_ALL)
# What an operator makes of it is kept, and asked for, at upgrades (tools/package/conffiles).
install(FILES ${from}/example.toml DESTINATION /etc/holdfast COMPONENT system EXCLUDE_FROM_ALL)

# --- the libraries: a package of CMake's for each component of find_package(holdfast), and one of pkg-config's
set(libraries ${CMAKE_INSTALL_LIBDIR}/holdfast)
set(config ${CMAKE_INSTALL_LIBDIR}/cmake/holdfast)
set(include ${CMAKE_INSTALL_INCLUDEDIR})
set_target_properties(holdfast_fiber PROPERTIES HOLDFAST_BOOST_VERSION ${Boost_VERSION} EXPORT_PROPERTIES HOLDFAST_BOOST_VERSION)
foreach(component client member shared serve testing)
  string(TOUPPER ${component} name)
  get_property(${component}_layers GLOBAL PROPERTY HOLDFAST_${name}_LAYERS)
  set(layers ${${component}_layers})
  list(TRANSFORM layers PREPEND holdfast_)
  install(TARGETS ${layers} EXPORT holdfast_${component} COMPONENT dev
          ARCHIVE DESTINATION ${libraries})
  if(TARGET holdfast_${component})
    install(TARGETS holdfast_${component} EXPORT holdfast_${component} COMPONENT dev INCLUDES DESTINATION ${include})
  endif()
  install(EXPORT holdfast_${component} NAMESPACE holdfast:: FILE holdfast_${component}.cmake DESTINATION ${config} COMPONENT dev)
endforeach()
install(DIRECTORY ${PROJECT_BINARY_DIR}/api/include/holdfast DESTINATION ${include} COMPONENT dev)
install(FILES ${proto} DESTINATION ${share} COMPONENT dev)

include(CMakePackageConfigHelpers)
# A project that asks for an earlier release gets this one; CHANGELOG.md lists what it may have to change.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/holdfastConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_SOURCE_DIR}/tools/cmake/holdfastConfig.cmake ${PROJECT_BINARY_DIR}/holdfastConfigVersion.cmake
              ${PROJECT_SOURCE_DIR}/tools/cmake/holdfastSimulations.cmake ${PROJECT_SOURCE_DIR}/tools/cmake/holdfastSimulationTests.cmake
              ${PROJECT_SOURCE_DIR}/tools/cmake/holdfastFind.cmake
        DESTINATION ${config} COMPONENT dev)

# holdfast_pkg_config(<name> <description> LAYERS <layer>... REQUIRES <package>... [LIBS <library>...]
#                     [FLAGS <compiler option>...])
function(holdfast_pkg_config name description)
  cmake_parse_arguments(ARG "" "" "LAYERS;REQUIRES;LIBS;FLAGS" ${ARGN})
  # A library comes before those that it links.
  list(REVERSE ARG_LAYERS)
  list(TRANSFORM ARG_LAYERS PREPEND -lholdfast_)
  list(JOIN ARG_LAYERS " " archives)
  list(JOIN ARG_REQUIRES ", " requires)
  list(JOIN ARG_LIBS " " libs)
  list(JOIN ARG_FLAGS " " flags)
  file(RELATIVE_PATH up /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
  configure_file(${PROJECT_SOURCE_DIR}/tools/cmake/holdfast.pc.in ${PROJECT_BINARY_DIR}/holdfast-${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/holdfast-${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)
endfunction()
holdfast_pkg_config(client "calls a cluster of the replicated log holdfast"
  LAYERS ${client_layers} REQUIRES protobuf-lite "openssl >= 3" LIBS -pthread)
holdfast_pkg_config(member "a member of the replicated log holdfast, inside a program"
  LAYERS ${member_layers} REQUIRES "holdfast-client = ${PROJECT_VERSION}" protobuf-lite fmt LIBS -lleveldb -lboost_context
  FLAGS -fstack-clash-protection)
holdfast_pkg_config(serve "the daemon of the replicated log holdfast, with a program's service inside"
  LAYERS ${shared_layers} ${serve_layers} REQUIRES "holdfast-member = ${PROJECT_VERSION}" grpc++ protobuf zlib
  LIBS -lprometheus-cpp-core)
holdfast_pkg_config(testing "tests state machines and protocols in the simulator of holdfast"
  LAYERS ${shared_layers} ${testing_layers} REQUIRES "holdfast-member = ${PROJECT_VERSION}" LIBS -ldl)
if(TARGET holdfast_program)
  install(TARGETS holdfast_posix holdfast_program EXPORT holdfast_testing COMPONENT dev ARCHIVE DESTINATION ${libraries})
  holdfast_pkg_config(program "tests POSIX code in the simulator of holdfast"
    LAYERS posix REQUIRES "holdfast-testing = ${PROJECT_VERSION}" LIBS -Wl,-z,now)
endif()

install(DIRECTORY ${PROJECT_SOURCE_DIR}/tools/examples/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libholdfast-dev/examples COMPONENT dev)
install(FILES ${from}/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/libholdfast-dev COMPONENT dev)
install(FILES ${from}/lintian-overrides-dev DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides RENAME libholdfast-dev COMPONENT dev)

# --- the Debian packages holdfast, libholdfast-dev and python3-holdfast
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL holdfast system dev)
set(CPACK_COMPONENT_HOLDFAST_GROUP daemon)
set(CPACK_COMPONENT_SYSTEM_GROUP daemon)
set(CPACK_PACKAGE_NAME holdfast)
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_CONTACT "the holdfast project <holdfast@localhost>")
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_STRIP_FILES ON)

set(CPACK_DEBIAN_DAEMON_PACKAGE_NAME holdfast)
set(CPACK_DEBIAN_DAEMON_DESCRIPTION "replicated log: a member, and its command line
A log that several machines keep, by multi-Paxos.
A member that lost its disk comes back by itself.")
set(CPACK_DEBIAN_DAEMON_PACKAGE_SECTION database)
set(CPACK_DEBIAN_DAEMON_PACKAGE_DEPENDS "passwd")
set(CPACK_DEBIAN_DAEMON_PACKAGE_CONTROL_EXTRA ${from}/conffiles ${from}/postinst ${from}/prerm ${from}/postrm)

# What find_package(holdfast) looks for: libraries of [sim] and [build], but those that only programs and tests
# link.
file(READ ${PROJECT_SOURCE_DIR}/tools/packages.txt packages)
string(REGEX REPLACE "\n\\[check\\].*" "" packages "${packages}")
string(REGEX MATCHALL "\n(lib|nlohmann|prometheus)[^ \n]*-dev" needed "${packages}")
list(TRANSFORM needed STRIP)
list(FILTER needed EXCLUDE REGEX "gtest|gmock|rapidcheck|benchmark|cli11|grpc|boost")
# Boost.Context of the version whose headers are installed, and else of the first.  Debian's two versions exclude each
# other, and for "A | B" apt would install A even if it had to remove the headers of B.
list(APPEND needed "libboost-context1.81-dev | libboost1.74-dev" "libboost-context1.74-dev | libboost1.81-dev")
list(JOIN needed ", " needed)
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libholdfast-dev)
set(CPACK_DEBIAN_DEV_DESCRIPTION "replicated log: libraries for programs
A client of the log, a member of it that runs inside a program,
and a simulator that tests what is built on it.")
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "${needed}")
# Only holdfast::serve needs these.
set(CPACK_DEBIAN_DEV_PACKAGE_RECOMMENDS "libgrpc++-dev, protobuf-compiler-grpc, zlib1g-dev")
set(CPACK_DEBIAN_DEV_PACKAGE_SHLIBDEPS OFF)
include(${CMAKE_CURRENT_LIST_DIR}/PythonPackage.cmake)
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/package)
include(CPack)
