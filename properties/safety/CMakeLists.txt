# Judges of what members vote for, learn and store.
holdfast_layer(safety_judges
  HEADERS agreement.h conflict.h durability.h election_completeness.h feeds.h heirs.h learned_is_chosen.h lists.h monotonic.h
    no_abort.h repaired.h truncation.h validity.h voting.h watermark.h
  SOURCES agreement.cc conflict.cc durability.cc election_completeness.cc feeds.cc heirs.cc learned_is_chosen.cc lists.cc
    monotonic.cc no_abort.cc truncation.cc validity.cc voting.cc watermark.cc
  DEPS facts)
