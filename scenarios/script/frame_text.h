#pragma once

// Formats messages, values and ballots briefly and consistently for the expected output of test
// scripts (golden traces).

#include <string>
#include <string_view>

#include "protocol/model/messages.h"
#include "protocol/model/non_voter_messages.h"

namespace holdfast::scenarios::script {

// Returns the name that scripts use for the message's kind, such as "promise", "promised", "write"
// or "written".  all_kinds() lists the names.
std::string_view kind_of(const Message& message);
// Returns the name of the kind of a message between a non-voting node and the node that it connects
// to (protocol/model/non_voter_messages.h).  In the order of the alternatives of LineBody, the
// names are "next", "fed", "standing", "stands", "end" and "ended".
std::string_view kind_of(const LineBody& message);
bool is_kind(std::string_view name);
// Returns a list of the names of all kinds, for error messages.
std::string all_kinds();

// Formats a ballot in the style BallotText::kShort (protocol/model/text.h), for example "2.1".
std::string to_text(Ballot ballot);

// Formats a value in the style ValueText::kBytes (protocol/model/text.h), for example `append "a"`.
std::string to_text(const Value& value);

// Formats an action (a replica's record for one log position) like `position=3 promised=2.1
// performed=1.1 append "a"`, omitting unset fields.  `performed` is the ballot at which the value
// was accepted.
std::string to_text(const Action& action);

// Formats a message like `write ballot=1.1 position=3 append "a"`.
std::string to_text(const Message& message);
std::string to_text(const LineBody& message);

}  // namespace holdfast::scenarios::script
