# Members, listeners and clients in a simulated world.
holdfast_layer(cluster
  HEADERS addresses.h application.h bad_requests.h certificates.h client_calls.h client_events.h client_pool.h cluster.h
    cluster_clients.h conditions.h disk_room.h durable_state.h eager_disk.h fault_history.h feed_check.h
    recall_rate.h
    first_attempts.h foreign_frames.h former_client.h copies/heard_votes.h last_commands.h link_watch.h member_dial.h membership_tracker.h
    copies/older_copies.h operator.h rollout.h rpc_client.h rpc_port.h copies/running_copy.h sim_server.h state_machines.h stream_dialer.h
    wanted_members.h
  SOURCES
    # Members.
    application.cc cluster.cc cluster_copies.cc cluster_damage.cc cluster_disks.cc fault_history.cc foreign_frames.cc membership_tracker.cc
    rollout.cc copies/heard_votes.cc copies/older_copies.cc
    # Their servers.
    NEXT_UNIT addresses.cc cluster_clients.cc conditions.cc link_watch.cc member_dial.cc rpc_port.cc sim_server.cc
    copies/running_copy.cc
    # Clients.
    NEXT_UNIT bad_requests.cc client_calls.cc client_pool.cc former_client.cc last_commands.cc operator.cc rpc_client.cc
    stream_dialer.cc
    # Judges.
    NEXT_UNIT durable_state.cc feed_check.cc first_attempts.cc
  DEPS catalog rpc sim_backups storage properties)
