# The core and the store of release 0.3.0.
holdfast_release_schemas()

set(patterns env/*.cc fiber/*.cc model/*.cc replica/*.cc paxos/*.cc recovery/*.cc members/*.cc *.cc)
list(TRANSFORM patterns PREPEND ${tree}/protocol/)
file(GLOB core RELATIVE ${tree} ${patterns})
file(GLOB store RELATIVE ${tree} ${tree}/protocol/codec/*.cc ${tree}/storage/*.cc)
file(GLOB files RELATIVE ${tree} ${tree}/storage/files/*.cc)
list(FILTER core EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$|/host\\.cc|own_files")
list(FILTER store EXCLUDE REGEX "_(test|bench|fuzz)\\.cc$|inspect|memory_store|rescue|survivor")

set(units)
holdfast_release_unit(core ${core} scenarios/cluster/application.cc scenarios/cluster/foreign_frames.cc
  scenarios/cluster/membership_tracker.cc sim/network/sim_non_voter_network.cc)
holdfast_release_unit(store protocol/codec/log.pb.cc protocol/codec/wire.pb.cc ${store}
  scenarios/explore/disk_image.cc scenarios/explore/store_trace.cc)
# Apart, because they take `Status` for LevelDB's.
holdfast_release_unit(files ${files})

holdfast_release_plug_in(member.cc ${units} ${schemas})
set_source_files_properties(member.cc PROPERTIES COMPILE_OPTIONS -fno-access-control)
