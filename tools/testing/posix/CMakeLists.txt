# Plain POSIX code on simulated machines (docs/test/libraries.md).  kernel/ runs in the process of each machine.
# The library is one object file, so that every program gets the functions of library_hooks.cc.
holdfast_layer(posix
  HEADERS durability.h launcher.h machine_process.h program.h remote_process.h kernel/channel.h
    kernel/descriptors.h kernel/disk_file.h kernel/file_calls.h kernel/kernel.h kernel/memory.h kernel/pipes.h
    kernel/polling.h kernel/process_calls.h kernel/simulator.h kernel/socket_calls.h kernel/system_call.h
    kernel/tcp.h kernel/threads.h kernel/traps.h
  SOURCES durability.cc launcher.cc machine_process.cc program_subject.cc remote_process.cc kernel/channel.cc
    kernel/descriptors.cc kernel/disk_file.cc kernel/file_calls.cc kernel/kernel.cc kernel/library_hooks.cc
    kernel/memory.cc kernel/pipes.cc kernel/polling.cc kernel/process_calls.cc kernel/simulator.cc
    kernel/socket_calls.cc kernel/tcp.cc kernel/threads.cc kernel/traps.cc
  DEPS sim_own
  LIBS Boost::context fmt::fmt)
