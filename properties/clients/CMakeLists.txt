# Judges of what clients are told.
holdfast_layer(client_judges
  HEADERS exactly_once.h history.h once_per_key.h real_time_order.h refusals.h reported.h settings.h times.h truthful.h
  SOURCES exactly_once.cc history.cc once_per_key.cc real_time_order.cc refusals.cc settings.cc times.cc truthful.cc
  DEPS facts)
