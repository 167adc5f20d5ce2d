# The core and the store of release 0.2.0.
holdfast_release_schemas()

file(GLOB core RELATIVE ${tree} ${tree}/protocol/env/*.cc ${tree}/protocol/fiber/*.cc ${tree}/protocol/*.cc)
file(GLOB store RELATIVE ${tree} ${tree}/protocol/codec/*.cc ${tree}/storage/*.cc)
list(FILTER core EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$")
list(FILTER store EXCLUDE
  REGEX "_(test|bench|fuzz)\\.cc$|inspect|memory_store|overlay_env|record_check|rescue|restorer|survivor")

set(units)
holdfast_release_unit(core ${core} scenarios/application.cc scenarios/stranger.cc sim/frame_lines.cc)
# Apart, because its private names are those of another source.
holdfast_release_unit(overlay storage/restorer.cc storage/overlay_env.cc)
holdfast_release_unit(store protocol/codec/log.pb.cc protocol/codec/wire.pb.cc
  storage/leveldb_store.h storage/record_check.cc scenarios/explore/disk_image.cc scenarios/explore/store_trace.cc
  # Last, because they take `Status` for LevelDB's.
  ${store})

holdfast_release_plug_in(member.cc ${units} ${schemas})
set_source_files_properties(member.cc PROPERTIES COMPILE_OPTIONS -fno-access-control)
