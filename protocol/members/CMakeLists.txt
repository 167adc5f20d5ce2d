# Changes of the member list, and listeners.
holdfast_layer(members
  HEADERS changer.h feeds.h listener.h member_barrier.h newcomers.h phone.h
  SOURCES changer.cc feeds.cc listener.cc member_barrier.cc newcomers.cc phone.cc
  DEPS paxos)
