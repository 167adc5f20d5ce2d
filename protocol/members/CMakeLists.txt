# Changes of the member list, and listeners.
holdfast_layer(members
  HEADERS changer.h feeds.h listener.h member_barrier.h newcomers.h non_voter_channel.h
  SOURCES changer.cc feeds.cc listener.cc member_barrier.cc newcomers.cc non_voter_channel.cc
  DEPS paxos)
