# For when holdfast is part of another project: what that one sets for its own sources is not for ours.
# Flags that all code of a program must share, such as those of sanitizers, are.
set_directory_properties(PROPERTIES INCLUDE_DIRECTORIES "" EXCLUDE_FROM_ALL ON)
foreach(setting AUTOMOC AUTOUIC AUTORCC INCLUDE_CURRENT_DIR UNITY_BUILD VERIFY_INTERFACE_HEADER_SETS)
  set(CMAKE_${setting} OFF)
endforeach()
foreach(checker CLANG_TIDY CPPCHECK CPPLINT INCLUDE_WHAT_YOU_USE)
  set(CMAKE_CXX_${checker} "")
endforeach()
set(HOLDFAST_DAEMON OFF)
set(HOLDFAST_TESTS OFF)
