# The core of release 0.1.0, with the code that wrote its files in production.
holdfast_release_schemas()

file(GLOB core RELATIVE ${tree} ${tree}/protocol/env/*.cc ${tree}/protocol/fiber/*.cc ${tree}/protocol/*.cc)
file(GLOB store RELATIVE ${tree} ${tree}/protocol/codec/*.cc ${tree}/storage/*.cc)
list(FILTER core EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$")
list(FILTER store EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$|inspect|memory_store|overlay_env|database|leveldb_store")

set(units)
holdfast_release_unit(core ${core} scenarios/application.cc scenarios/stranger.cc)
holdfast_release_unit(overlay storage/overlay_env.cc)
holdfast_release_unit(store protocol/codec/log.pb.cc protocol/codec/wire.pb.cc ${store}
  scenarios/explore/disk_image.cc scenarios/explore/store_trace.cc real/ports/system_text.cc
  real/server/file_writes.cc real/server/log_sectors.cc real/server/spare_logs.cc real/server/sync_gaps.cc
  # Last, because they take `Status` for LevelDB's.
  storage/leveldb_store.cc storage/database.cc)

holdfast_release_plug_in(actor.cc member.cc parts.h store.cc system_calls.cc ${units} ${schemas})
# The release has no way to share a notebook, or to put its files on another Env, and cannot get one.
set_source_files_properties(member.cc store.cc PROPERTIES COMPILE_OPTIONS -fno-access-control)
# Its calls of the system go to system_calls.cc.
foreach(call open close pread pwrite fdatasync ftruncate sync_file_range stat fstat rename unlink)
  target_link_options(${plug_in} PRIVATE LINKER:--wrap=${call})
endforeach()
