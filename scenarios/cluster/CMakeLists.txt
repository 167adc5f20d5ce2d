# Members, listeners and clients in a simulated world.
holdfast_layer(cluster
  HEADERS addresses.h application.h certificates.h client_events.h cluster.h conditions.h client_pool.h eager_disk.h sim_server.h state_machines.h
    cluster_clients.h member_dial.h membership_tracker.h
    older_copies.h operator.h rollout.h foreign_frames.h stream_dialer.h wanted_members.h
  SOURCES addresses.cc application.cc cluster.cc cluster_clients.cc conditions.cc client_pool.cc sim_server.cc member_dial.cc
    membership_tracker.cc older_copies.cc operator.cc rollout.cc foreign_frames.cc stream_dialer.cc
  DEPS catalog storage properties)
