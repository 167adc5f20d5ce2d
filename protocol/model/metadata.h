#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "protocol/model/incarnations.h"
#include "protocol/model/member_list.h"
#include "protocol/model/types.h"
#include "protocol/model/watermark.h"

namespace holdfast {

// The one record of a replica that belongs to no position.  A Mesos directory has the first two
// fields only; the others are then zero.
struct Metadata {
  Status status = Status::kEmpty;
  // The largest implicit promise.
  Ballot promised;

  // Whose directory this is: checked at every start, taken from the configuration at the first.
  // Zero: not yet taken.
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  std::uint64_t config = 0;
  NodeId member;

  // Which life of its member's disk this directory is.
  Incarnation incarnation;
  // What members have registered here, and what this one took over when it recovered.
  Incarnations known;

  // The pair of the latest election that settled here: no vote below its ballot at a position above
  // it can ever have been chosen.
  ChosenUpto settled;

  // The highest list this replica has heard to be chosen; none: the members never changed.
  MemberListPtr list{};
  // A newcomer's, until it votes and as long as it lives; none: a founder's directory.
  DirectoryId directory;
  // Where a machine without a vote is to learn the log, by address; empty: it finds a place itself.
  std::vector<std::string> upstreams{};
  // What the others have announced.  Only with a list: release 0.1.0 would refuse the record.
  Watermarks watermarks{};

  // No ballot of this replica has used a round above this one.
  std::uint64_t rounds_reserved = 0;

  bool operator==(const Metadata&) const = default;
};

}  // namespace holdfast
