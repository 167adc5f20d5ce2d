# cmake -D ROOT=<source> -D HEADER=<header> -D DEPFILE=<file> -P CommitName.cmake
#
# Writes the commit that the sources are of, "0123abcd", or "0123abcd-modified" when a file that git knows differs from
# it; "unknown" where they are no checkout.  DEPFILE tells the build to come back when HEAD moves or such a file changes.
cmake_minimum_required(VERSION 4.4)
set(commit unknown)
set(watched)

function(git result)
  execute_process(COMMAND git -c safe.directory=${ROOT} --no-optional-locks -C ${ROOT} ${ARGN}
                  OUTPUT_VARIABLE said ERROR_QUIET RESULT_VARIABLE code OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT code EQUAL 0)
    set(said "")
  endif()
  set(${result} "${said}" PARENT_SCOPE)
endfunction()

# Not that of a project whose folder ours lies in.
git(top rev-parse --show-toplevel)
file(REAL_PATH ${ROOT} root)
if(top STREQUAL root)
  git(head rev-parse --short=8 HEAD)
endif()
if(head)
  set(commit ${head})
  git(changes status --porcelain --untracked-files=no)
  if(changes)
    string(APPEND commit -modified)
  endif()
  git(files ls-files)
  string(REPLACE "\n" ";" files "${files}")
  list(TRANSFORM files PREPEND ${ROOT}/)
  foreach(name HEAD logs/HEAD)
    git(path rev-parse --path-format=absolute --git-path ${name})
    list(APPEND files ${path})
  endforeach()
  foreach(file IN LISTS files)
    if(EXISTS ${file} AND NOT file MATCHES "[ \"$#]")
      list(APPEND watched ${file})
    endif()
  endforeach()
endif()

# Untouched when nothing changed, so that nothing is compiled again.
set(content "#pragma once\n#define HOLDFAST_COMMIT \"${commit}\"\n")
set(now "")
if(EXISTS ${HEADER})
  file(READ ${HEADER} now)
endif()
if(NOT now STREQUAL content)
  file(WRITE ${HEADER} "${content}")
endif()
list(JOIN watched " \\\n  " watched)
file(WRITE ${DEPFILE} "${HEADER}: ${watched}\n")
