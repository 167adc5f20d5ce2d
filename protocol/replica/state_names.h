#pragma once

// Functions that add the protocol's values and messages, with all their fields, to a StateHash, so
// that the model checker can compare states (protocol/env/state_hash.h).

#include <utility>
#include <vector>

#include "protocol/env/node_id.h"
#include "protocol/env/state_hash.h"

#include "protocol/model/action.h"
#include "protocol/model/messages.h"
#include "protocol/model/metadata.h"
#include "protocol/model/run_map.h"

namespace holdfast {

void add_to(StateHash& hash, const Value& value);
void add_to(StateHash& hash, const Action& action);
void add_to(StateHash& hash, const RecordRun& run);
void add_to(StateHash& hash, const RunMap& runs);
void add_to(StateHash& hash, const ChosenUpto& chosen);
void add_to(StateHash& hash, const Incarnations& known);
void add_to(StateHash& hash, const Watermark& watermark);
void add_to(StateHash& hash, const Watermarks& watermarks);
void add_to(StateHash& hash, const VoterMarks& marks);
void add_to(StateHash& hash, const Metadata& metadata);
void add_to(StateHash& hash, const Begin& begin);
void add_to(StateHash& hash, const Message& message);

// Adds the replies of several members.  `answers` must be sorted by member id.
template <typename Reply>
void add_answers(StateHash& hash, const std::vector<std::pair<NodeId, Reply>>& answers) {
  hash.add(answers.size());
  for (const auto& [from, reply] : answers) {
    hash.add(from);
    add_to(hash, Message(reply));
  }
}

}  // namespace holdfast
