# cmake -D ROOT=<source> -D FILES=<paths from there> -D HEADER=<header> -P PointPlaces.cmake
#
# Writes where the code takes the points of protocol/model/points.h: {"FILE", "POINT"}, in the order of the lines.
cmake_minimum_required(VERSION 4.4)
set(rows "")
foreach(path IN LISTS FILES)
  file(READ ${ROOT}/${path} text)
  string(REGEX MATCHALL "[^A-Za-z](Link)?Point::k[A-Za-z0-9]+" names "${text}")
  foreach(name IN LISTS names)
    string(REGEX REPLACE ".*::" "" name "${name}")
    string(APPEND rows "{\"${path}\", \"${name}\"},\n")
  endforeach()
endforeach()
file(CONFIGURE OUTPUT ${HEADER} CONTENT "${rows}")
