# The client for Python, as the component `python`: below the prefix of `cmake --install`, and as the Debian package
# python3-holdfast.
cmake_path(GET CMAKE_CURRENT_LIST_DIR PARENT_PATH python_tools)
set(python_modules lib/python3/dist-packages)

install(DIRECTORY ${python_tools}/../real/python/holdfast DESTINATION ${python_modules} COMPONENT python PATTERN __pycache__ EXCLUDE)
# With this file pip knows that the package is installed.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/python/PKG-INFO CONTENT "Metadata-Version: 2.1
Name: holdfast
Version: ${PROJECT_VERSION}
Classifier: License :: OSI Approved :: Apache Software License
")
install(FILES ${PROJECT_BINARY_DIR}/python/PKG-INFO DESTINATION ${python_modules}/holdfast-${PROJECT_VERSION}.egg-info COMPONENT python)
install(FILES ${python_tools}/package/copyright DESTINATION share/doc/python3-holdfast COMPONENT python)
install(FILES ${python_tools}/package/python/lintian-overrides DESTINATION share/lintian/overrides RENAME python3-holdfast
        COMPONENT python)

list(APPEND CPACK_COMPONENTS_ALL python)
set(CPACK_DEBIAN_PYTHON_PACKAGE_NAME python3-holdfast)
set(CPACK_DEBIAN_PYTHON_DESCRIPTION "replicated log: client for Python
Appends to the log, reads and follows it, and calls its service,
with retries across failures and changes of the members.")
set(CPACK_DEBIAN_PYTHON_PACKAGE_SECTION python)
set(CPACK_DEBIAN_PYTHON_PACKAGE_ARCHITECTURE all)
set(CPACK_DEBIAN_PYTHON_PACKAGE_DEPENDS "python3 (>= 3.11), python3-grpcio (>= 1.51), python3-protobuf (>= 3.21)")
set(CPACK_DEBIAN_PYTHON_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_PYTHON_PACKAGE_CONTROL_EXTRA ${python_tools}/package/python/postinst ${python_tools}/package/python/prerm)
