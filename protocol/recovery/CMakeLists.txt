# How a member votes again after it lost its disk, or started from an older copy of it.
holdfast_layer(recovery
  HEADERS comparison.h recovery.h witness.h
  SOURCES comparison.cc recovery.cc witness.cc
  DEPS paxos)
