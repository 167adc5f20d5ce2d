# Members, listeners and clients in a simulated world.
holdfast_layer(cluster
  HEADERS addresses.h application.h bad_requests.h certificates.h client_calls.h client_events.h client_pool.h cluster.h
    cluster_clients.h conditions.h disk_room.h eager_disk.h open_links.h
    first_attempts.h foreign_frames.h former_client.h copies/heard_votes.h last_commands.h link_watch.h member_dial.h member_process.h member_setup.h
    copies/older_copies.h operator.h recovery_watch.h rollout.h rpc_client.h rpc_port.h copies/running_copy.h sim_server.h state_machines.h stream_dialer.h
    wanted_members.h
    machines/cluster_context.h machines/cluster_disks.h machines/copy_watch.h machines/disk_damage.h machines/fault_history.h
    machines/machines.h machines/membership_tracker.h machines/repairs.h machines/rescues.h machines/store_watch.h
  SOURCES
    # Members.
    application.cc cluster.cc foreign_frames.cc member_process.cc member_setup.cc rollout.cc
    # Their machines and disks.
    NEXT_UNIT machines/cluster_disks.cc machines/copy_watch.cc machines/disk_damage.cc machines/fault_history.cc
    machines/machines.cc machines/membership_tracker.cc machines/repairs.cc machines/rescues.cc machines/store_watch.cc
    copies/heard_votes.cc copies/older_copies.cc
    # Their servers.
    NEXT_UNIT addresses.cc cluster_clients.cc conditions.cc link_watch.cc member_dial.cc rpc_port.cc sim_server.cc
    copies/running_copy.cc
    # Clients.
    NEXT_UNIT bad_requests.cc client_calls.cc client_pool.cc former_client.cc last_commands.cc operator.cc rpc_client.cc
    stream_dialer.cc
    # Judges.
    NEXT_UNIT first_attempts.cc recovery_watch.cc
  DEPS catalog rpc sim_backups storage properties)
