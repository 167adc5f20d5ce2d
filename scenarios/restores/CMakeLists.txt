# Runs in which restores replace the cluster while its clients keep running.
holdfast_layer(restores
  HEADERS restore_clients.h restore_operator.h restore_site.h
  SOURCES restore_clients.cc restore_operator.cc restore_site.cc
  DEPS cluster)
