# Plain POSIX code on simulated machines (docs/test/libraries.md).  kernel.h runs in the process of each machine.
# The library is one object file, so that every program gets the functions of library_hooks.cc.
holdfast_layer(posix
  HEADERS durability.h kernel.h launcher.h left_out.h loader.h machine_process.h process_calls.h program.h
    program_subject.h remote_files.h remote_process.h
    executables.h first_disks.h program_plans.h program_story.h server_run.h strikes.h
    kernel/line_file.h kernel/line_source.h
    kernel/call_names.h kernel/channel.h kernel/descriptors.h kernel/elf_file.h
    kernel/machine_calls.h kernel/memory.h kernel/pipes.h kernel/polling.h kernel/process.h kernel/signals.h
    kernel/simulator.h kernel/socket_calls.h kernel/spin_watch.h kernel/system_call.h kernel/tcp.h kernel/threads.h
    kernel/traps.h kernel/files/attribute_calls.h kernel/files/attributes.h kernel/files/copies.h
    kernel/files/disk_file.h
    kernel/files/file_calls.h kernel/files/inode.h kernel/files/mappings.h kernel/files/name_calls.h
    kernel/files/paths.h kernel/files/real_files.h kernel/files/system_files.h
    kernel/netlink.h kernel/socket_options.h kernel/unix_socket.h kernel/files/unix_socket_calls.h
    kernel/hosts.h kernel/shared_heap.h kernel/files/memory_folder.h kernel/files/segments.h
  SOURCES durability.cc kernel.cc launcher.cc loader.cc machine_process.cc process_calls.cc program_subject.cc
    remote_files.cc remote_process.cc kernel/call_names.cc kernel/channel.cc kernel/descriptors.cc kernel/elf_file.cc
    kernel/library_hooks.cc kernel/machine_calls.cc kernel/memory.cc kernel/pipes.cc kernel/polling.cc
    kernel/signals.cc kernel/simulator.cc kernel/socket_calls.cc kernel/spin_watch.cc kernel/tcp.cc kernel/threads.cc
    kernel/traps.cc kernel/files/attribute_calls.cc kernel/files/copies.cc kernel/files/disk_file.cc
    kernel/files/file_calls.cc
    kernel/files/inode.cc kernel/files/mappings.cc kernel/files/name_calls.cc kernel/files/paths.cc
    kernel/files/real_files.cc kernel/files/system_files.cc
    kernel/netlink.cc kernel/socket_options.cc kernel/unix_socket.cc kernel/files/unix_socket_calls.cc
    kernel/hosts.cc kernel/shared_heap.cc kernel/files/memory_folder.cc kernel/files/segments.cc
    first_disks.cc program_plans.cc program_story.cc server_run.cc strikes.cc kernel/line_file.cc
  DEPS sim_own
  LIBS Boost::context fmt::fmt)
