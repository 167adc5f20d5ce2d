#pragma once

// Messages, values and ballots as a reader of a golden trace wants to see them: short, and the
// same words everywhere.

#include <string>
#include <string_view>

#include "protocol/model/messages.h"
#include "protocol/model/non_voter_messages.h"

namespace holdfast::scenarios::script {

// The kinds of messages as scripts name them, in the order of the alternatives of Message:
// promise, promised, write, written, learned, fetch, fetched, recover, recovered, chosen.
std::string_view kind_of(const Message& message);
// What is said on lines to machines without a vote: next, fed, standing, stands.
std::string_view kind_of(const LineBody& message);
bool is_kind(std::string_view name);
// All of them, for error messages.
std::string all_kinds();

// "2.1", as BallotText::kShort.
std::string to_text(Ballot ballot);

// `append "a"`, as ValueText::kBytes.
std::string to_text(const Value& value);

// `position=3 promised=2.1 performed=1.1 append "a"`, without what is not there.
std::string to_text(const Action& action);

// `write ballot=1.1 position=3 append "a"`.
std::string to_text(const Message& message);
std::string to_text(const LineBody& message);

}  // namespace holdfast::scenarios::script
