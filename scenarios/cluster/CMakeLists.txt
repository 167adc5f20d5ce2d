# Members, listeners and clients in a simulated world.
holdfast_layer(cluster
  HEADERS application.h certificates.h client_events.h cluster.h conditions.h crowd.h eager_disk.h front.h guest.h
    member_dial.h older_copies.h rollout.h stranger.h stream_dialer.h wanted_members.h
  SOURCES application.cc cluster.cc cluster_clients.cc conditions.cc crowd.cc front.cc guest.cc member_dial.cc
    older_copies.cc rollout.cc stranger.cc stream_dialer.cc
  DEPS catalog storage properties)
