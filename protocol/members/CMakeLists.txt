# Changes of the member list, and listeners.
holdfast_layer(members
  HEADERS changer.h feeds.h freshness.h list_search.h listener.h lost_entries.h member_barrier.h newcomers.h non_voter_channel.h standing_query.h upstream_probe.h
  SOURCES changer.cc feeds.cc list_search.cc listener.cc lost_entries.cc member_barrier.cc newcomers.cc non_voter_channel.cc upstream_probe.cc
  DEPS paxos)
