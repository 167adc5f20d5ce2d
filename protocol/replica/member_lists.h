#pragma once

// Helps to explain a mismatch of member lists to an operator.  Data directories and messages
// identify a member list only by its digest (Membership::digest).  find_members() finds the list
// that has a given digest by trying lists similar to a known one.  That usually succeeds if the
// mismatch comes from an edit of the configuration file.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/model/member_list.h"
#include "protocol/model/membership.h"

namespace holdfast {

// Returns the member list with this digest, or nullopt if none of the candidates matches.  The
// candidates are all lists of the form 1..n, and all lists that differ from `near` by adding or
// removing up to two ids in total.
std::optional<std::vector<NodeId>> find_members(std::uint64_t digest, const Configuration& near);

// Returns the list with which these founders begin a log.  It has no addresses, so that all
// founders create the same one.
MemberListPtr founding_list(const Membership& founders);

// Returns text such as "1, 2, 5".
std::string to_text(const std::vector<NodeId>& members);

}  // namespace holdfast
