#include "tools/holdfast-sim/run/feature_coverage.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include <fmt/format.h>

#include "protocol/client/codec.h"
#include "protocol/model/events.h"

#include "sim/network/streams.h"

#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/cluster.h"
#include "tools/holdfast-sim/base/service_text.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

// --- the calls and features that --gate-features requires the runs to exercise

enum class CalledAt : std::uint8_t { kMember, kListener, kBoth };

struct GatedCall {
  std::string_view name;
  CalledAt at = CalledAt::kMember;
};

// --gate-features demands that the runs make each of these calls.  append() and read() only wrap
// append_at() and read_page(), so each pair counts as one call.  Reader::beginning(), ending() and
// learned() are missing, because they record no trace event.
constexpr GatedCall kGatedCalls[] = {
    {"Writer::start"},
    {"Writer::append with a key"},
    {"Writer::append without a key"},
    {"Writer::append with a repeated key"},
    {"Writer::truncate"},
    {"Reader::read", CalledAt::kBoth},
    {"Reader::await", CalledAt::kBoth},
    {"Reader::barrier", CalledAt::kBoth},
    {"Reader::catchup"},
    {"Reader::copy"},
    {"Follower"},
    {"request append", CalledAt::kBoth},
    {"request append in a stream", CalledAt::kBoth},
    {"request append of several entries", CalledAt::kBoth},
    {"request append, forwarded"},
    {"request truncate", CalledAt::kBoth},
    {"request truncate, forwarded"},
    {"request read from the beginning", CalledAt::kBoth},
    {"request read from a position", CalledAt::kBoth},
    {"request read with an end", CalledAt::kBoth},
    {"request read with await", CalledAt::kBoth},
    {"request catchup", CalledAt::kBoth},
    {"request find", CalledAt::kBoth},
    {"request status", CalledAt::kBoth},
    {"request status --readers", CalledAt::kBoth},
    {"request hand-over"},
    {"request member list", CalledAt::kBoth},
    {"request member add"},
    {"request member add of several machines"},
    {"request member remove"},
    {"request member replace"},
    {"request member move"},
    {"request member move --all, check"},
    {"request member move --all, apply"},
    {"request member cancel"},
    {"request member change with --instead"},
    {"request member change with --two"},
    {"request upgrade --finish"},
    {"request listener list", CalledAt::kBoth},
    {"request listener kick", CalledAt::kBoth},
    {"request upstreams, restricted", CalledAt::kListener},
    {"request upstreams, any", CalledAt::kListener},
    {"request retention show"},
    {"request retention set --age"},
    {"request retention set --size"},
    {"request retention hold"},
    {"request retention pin"},
    {"request retention release"},
    {"request roles set"},
    {"request revoke"},
    {"request revoke --undo"},
    {"request retention carry out"},
    // The simulator records each of the following calls as a trace event of the kind kAsked, and
    // the call is recognised by its name at the start of that event's text.
    {"holdfast backup"},
    {"holdfast restore"},
    {"holdfast rescue"},
    {"gRPC Append", CalledAt::kBoth},
    {"gRPC AppendStream", CalledAt::kBoth},
    {"gRPC Read", CalledAt::kBoth},
    {"gRPC Read from a position"},
    {"gRPC Read since a time"},
    {"gRPC Read with an end"},
    {"gRPC Read with await"},
    {"gRPC Read linearizable", CalledAt::kBoth},
    {"gRPC Tail", CalledAt::kBoth},
    {"gRPC Tail from a position"},
    {"gRPC Tail since a time"},
    {"gRPC Truncate"},
    {"gRPC Hold"},
    {"gRPC CatchUp"},
    {"gRPC Status", CalledAt::kBoth},
    {"gRPC Members", CalledAt::kBoth},
    {"gRPC ChangeMembers"},
};

constexpr std::string_view kGatedFeatures[] = {
    "clients",       "forwarding",   "truncation", "retention",  "holds",     "change of members",
    "moved address", "listeners",    "lost disk",  "older copy", "hand-over", "full disk",
    "wrong clocks",  "revoked role", "power loss", "partition",  "LevelDB",   "gRPC",
    "backup",        "restored log", "rescue",     "runs",       "scrub"};

std::string call_name(std::string_view call, bool at_listener) {
  return fmt::format("{}{}", call, at_listener ? " at a listener" : "");
}

std::string refusal_name(protocol_client::ErrorCause cause) {
  return fmt::format("the refusal {} of protocol/client/error_cause.h", static_cast<int>(cause));
}

std::vector<std::string> pair_names(const std::set<std::string_view>& features) {
  std::vector<std::string> names;
  for (auto first = features.begin(); first != features.end(); ++first) {
    for (auto second = std::next(first); second != features.end(); ++second)
      names.push_back(fmt::format("{} + {}", *first, *second));
  }
  return names;
}

std::vector<std::string> demanded_names() {
  std::vector<std::string> names;
  for (const GatedCall& call : kGatedCalls) {
    if (call.at != CalledAt::kListener) names.push_back(call_name(call.name, false));
    if (call.at != CalledAt::kMember) names.push_back(call_name(call.name, true));
  }
  for (std::string& name : pair_names({std::begin(kGatedFeatures), std::end(kGatedFeatures)}))
    names.push_back(std::move(name));
  return names;
}

// --- the names under which --gate-features counts the variants of each client request.  A new kind
// of request does not compile until it is named here.

struct RequestVariants {
  using Names = std::vector<std::string_view>;

  Names operator()(const protocol_client::AppendRequest& body) const {
    if (is_forwarded) return {"request append, forwarded"};
    if (!body.more.empty())
      return {"request append of several entries", "request append in a stream"};
    return {"request append"};
  }

  Names operator()(const protocol_client::TruncateRequest&) const {
    return {is_forwarded ? "request truncate, forwarded" : "request truncate"};
  }

  Names operator()(const protocol_client::ReadRequest& body) const {
    Names names{body.from ? "request read from a position" : "request read from the beginning"};
    if (body.to) names.push_back("request read with an end");
    if (body.await) names.push_back("request read with await");
    return names;
  }

  Names operator()(const protocol_client::CatchupRequest&) const { return {"request catchup"}; }

  Names operator()(const protocol_client::FindRequest&) const { return {"request find"}; }

  // The requests to a service get no name here, because the simulation of a service counts them.
  Names operator()(const protocol_client::SubmitRequest&) const { return {}; }

  Names operator()(const protocol_client::QueryRequest&) const { return {}; }

  Names operator()(const protocol_client::WatchRequest&) const { return {}; }

  Names operator()(const protocol_client::ChangesRequest&) const { return {}; }

  Names operator()(const protocol_client::DumpRequest&) const { return {}; }

  Names operator()(const protocol_client::ServiceRequest&) const { return {}; }

  Names operator()(const protocol_client::StatusRequest&) const { return {"request status"}; }

  Names operator()(const protocol_client::HandOverRequest&) const { return {"request hand-over"}; }

  Names operator()(const protocol_client::MembersRequest&) const { return {"request member list"}; }

  Names operator()(const protocol_client::ChangeMembersRequest& body) const {
    using Change = protocol_client::ChangeMembersRequest::Purpose;
    switch (body.purpose) {
      case Change::kCancel:
        return {"request member cancel"};
      case Change::kFinishUpgrade:
        return {"request upgrade --finish"};
      case Change::kCheckMove:
        return {"request member move --all, check"};
      case Change::kMarkMoved:
      case Change::kCallMoved:
        return {"request member move --all, apply"};
      case Change::kChange:
        break;
    }
    if (body.moved) return {"request member move"};
    Names names{body.add.empty()      ? "request member remove"
                : body.remove.empty() ? "request member add"
                                      : "request member replace"};
    if (body.add.size() > 1) names.push_back("request member add of several machines");
    if (body.instead) names.push_back("request member change with --instead");
    if (body.two) names.push_back("request member change with --two");
    return names;
  }

  Names operator()(const protocol_client::ListenersRequest& body) const {
    if (body.detail == protocol_client::ListenersRequest::Detail::kReaders)
      return {"request status --readers"};
    return {"request listener list"};
  }

  Names operator()(const protocol_client::KickListenerRequest&) const {
    return {"request listener kick"};
  }

  Names operator()(const protocol_client::ResetUpstreamsRequest& body) const {
    return {body.upstreams.empty() ? "request upstreams, any" : "request upstreams, restricted"};
  }

  Names operator()(const protocol_client::RetentionRequest& body) const {
    using Change = protocol_client::RetentionRequest::Purpose;
    switch (body.purpose) {
      case Change::kShow:
        return {"request retention show"};
      case Change::kSet:
        return {body.age_ms ? "request retention set --age" : "request retention set --size"};
      case Change::kHold:
        return {"request retention hold"};
      case Change::kRelease:
        return {"request retention release"};
      case Change::kPin:
        return {"request retention pin"};
      case Change::kSetRoles:
        return {"request roles set"};
      case Change::kRevoke:
        return {"request revoke"};
      case Change::kAdmit:
        return {"request revoke --undo"};
      case Change::kCarryOut:
        return {"request retention carry out"};
    }
    HOLDFAST_UNREACHABLE("purpose of a retention request");
  }

  bool is_forwarded = false;
};

}  // namespace

void FeatureObserver::prepare(const scenarios::RunPlan& plan, scenarios::RunHooks& hooks) {
  run_ = {};
  run_.options = plan.cluster;
  run_.machines = scenarios::members_in(plan.world, plan.cluster);
  hooks.at_start = [this](scenarios::Cluster& cluster) { run_.cluster = &cluster; };
  hooks.at_end = [this](scenarios::Cluster&) { run_.cluster = nullptr; };
}

void FeatureObserver::note_call(std::string_view name, NodeId at) {
  Node* const node = run_.cluster == nullptr ? nullptr : run_.cluster->node(at);
  if (node == nullptr) return;
  // A call at a listener (a machine that copies the log without voting) is counted only once the
  // listener has received entries from another machine.
  const Listener& listener = node->listener();
  if (!listener.listens() || listener.was_fed()) calls_.emplace(name, listener.listens());
}

void FeatureObserver::note_feature(std::string_view name) {
  if (!run_.is_healed) features_.insert(name);
}

void FeatureObserver::on_event(const sim::TraceEvent& event) {
  if (event.kind == EventKind::kAsked || event.kind == EventKind::kAnswered)
    return note_command(event);
  // Ids above `run_.machines` are clients.  Their requests are counted in on_frame() instead.
  if (event.node.value > run_.machines) return;
  const std::uint64_t* const words = event.words.begin();
  if (event.kind == EventKind::kHandedOver) note_feature("hand-over");
  if (event.kind == EventKind::kTruncateCalled) run_.asked_truncations.insert(words[1]);
  if (event.kind == EventKind::kAppendCalled && (words[2] != 0 || words[3] != 0))
    run_.keyed_appends.insert(words[0]);
  if (event.kind != EventKind::kLearned) return note_log_call(event);
  if (run_.options.store == scenarios::StoreKind::kLevelDb) note_feature("LevelDB");
  // If a member learns a truncation that no client has requested, it comes from retention (the
  // automatic removal of old entries), which is then counted as exercised.
  const bool truncates = words[1] == event_flags(Value::truncate({words[3]}), true);
  if (truncates && wants_frames() && !run_.asked_truncations.contains(words[3])) {
    calls_.emplace("request retention carry out", false);
    note_feature("retention");
  }
}

void FeatureObserver::note_command(const sim::TraceEvent& event) {
  const std::uint64_t* const words = event.words.begin();
  if (event.kind == EventKind::kAsked) {
    run_.commands[words[0]] = std::string(event.bytes) + " ";
    return;
  }
  const auto command = run_.commands.extract(words[0]);
  if (!command || words[1] != static_cast<std::uint64_t>(Outcome::kOk)) return;
  const std::string& text = command.mapped();
  constexpr std::string_view kAt = " at node ";
  NodeId at = event.node;
  if (const std::size_t found = text.find(kAt); found != std::string::npos)
    at.value = static_cast<std::uint8_t>(std::stoi(text.substr(found + kAt.size())));
  for (const GatedCall& call : kGatedCalls) {
    if (!text.starts_with(fmt::format("{} ", call.name))) continue;
    if (at.value > run_.machines) calls_.emplace(call.name, false);
    if (at.value <= run_.machines) note_call(call.name, at);
  }
  if (text.starts_with("gRPC ")) note_feature("gRPC");
  if (text.starts_with("holdfast backup ")) note_feature("backup");
  if (text.starts_with("holdfast rescue ")) note_feature("rescue");
}

void FeatureObserver::note_log_call(const sim::TraceEvent& event) {
  const std::uint64_t* const words = event.words.begin();
  const auto note_if = [&](EventKind kind, std::string_view name) {
    if (event.kind != kind || words[1] != static_cast<std::uint64_t>(Outcome::kOk)) return false;
    note_call(name, event.node);
    return true;
  };
  note_if(EventKind::kElectReturned, "Writer::start");
  note_if(EventKind::kReadReturned, "Reader::read");
  note_if(EventKind::kAwaitReturned, "Reader::await");
  note_if(EventKind::kBarrierReturned, "Reader::barrier");
  note_if(EventKind::kCatchupReturned, "Reader::catchup");
  if (note_if(EventKind::kTruncateReturned, "Writer::truncate")) note_feature("truncation");
  if (event.kind != EventKind::kAppendReturned) return;
  const bool has_key = run_.keyed_appends.erase(words[0]) != 0;
  note_if(event.kind, has_key ? "Writer::append with a key" : "Writer::append without a key");
}

void FeatureObserver::on_point(NodeId node, Point point) {
  if (point == Point::kAppendKnown) note_call("Writer::append with a repeated key", node);
  if (point == Point::kBorn || point == Point::kRetired) note_feature("change of members");
  if (point == Point::kScrubbed) note_feature("scrub");
  if (point == Point::kRunVoted) note_feature("runs");
  if (point == Point::kListenerFed) note_feature("listeners");
  // This bypasses note_feature(), which ignores everything after the run's faults have ended,
  // because the recovery of a wiped member counts even then.
  if (point == Point::kRecoveryDone && run_.wiped.contains(node)) features_.insert("lost disk");
}

void FeatureObserver::on_life(const sim::LifeNote& note) {
  if (note.node.value > run_.machines || run_.is_healed) return;
  if (note.moment == sim::LifeMoment::kPowerLost) note_feature("power loss");
  if (note.moment == sim::LifeMoment::kWiped) run_.wiped.insert(note.node);
}

void FeatureObserver::on_fault(const sim::FaultNote& note) {
  const sim::FaultKind kind = note.fault.kind;
  if (note.node.value > run_.machines) return;
  // kStaleCopy replaces a member's disk with an earlier snapshot only when the fault ends.
  if (note.moment == sim::FaultMoment::kEnded && kind == sim::FaultKind::kStaleCopy)
    note_feature("older copy");
  if (note.moment != sim::FaultMoment::kBegan) return;
  if (kind == sim::FaultKind::kDiskFull) note_feature("full disk");
  if (sim::info(kind).fault_class == sim::FaultClass::kCuts) note_feature("partition");
}

void FeatureObserver::on_frame(const sim::FrameNote& note) {
  using Kind = ServiceMessage::Kind;
  if (note.moment != sim::FrameMoment::kSent) return;
  const auto message = decode_service_message(*note.frame);
  if (!message) return;
  if (message->error && message->error->cause != protocol_client::ErrorCause::kNone)
    refusals_.insert(message->error->cause);
  if (message->kind == Kind::kRequest || message->kind == Kind::kForwarded)
    note_request(*message, *sim::Streams::payload_of(*note.frame));
  if (message->kind == Kind::kAnswer || message->kind == Kind::kError) note_answer(*message, note);
}

void FeatureObserver::note_request(const ServiceMessage& message, std::string_view payload) {
  const auto [entry, is_new] = run_.requests.try_emplace({message.connection, message.id});
  if (!is_new) return;
  const auto body = protocol_client::decode_request(payload)->body;
  const bool is_forwarded = message.kind == ServiceMessage::Kind::kForwarded;
  Request& request = entry->second;
  request.calls = std::visit(RequestVariants{is_forwarded}, body);
  request.is_append = std::holds_alternative<protocol_client::AppendRequest>(body);
  if (is_forwarded) request.features.push_back("forwarding");
  if (request.is_append) request.features.push_back("clients");
  if (!request.calls.empty() && request.calls.front() == "request retention hold")
    request.features.push_back("holds");
  const auto* const change = std::get_if<protocol_client::ChangeMembersRequest>(&body);
  if (change != nullptr && change->moved &&
      change->moved->address != scenarios::member_address_of(change->moved->id).text()) {
    request.features.push_back("moved address");
  }
  if (const auto* const truncation = std::get_if<protocol_client::TruncateRequest>(&body)) {
    run_.asked_truncations.insert(truncation->to.value);
    request.features.push_back("truncation");
  }
  const auto before = run_.requests.find({message.connection, message.id - 1});
  if (request.is_append && !is_forwarded && before != run_.requests.end() &&
      before->second.is_append && !before->second.is_answered) {
    request.calls.push_back("request append in a stream");
  }
}

void FeatureObserver::note_answer(const ServiceMessage& message, const sim::FrameNote& note) {
  const auto entry = run_.requests.find({message.connection, message.id});
  if (entry == run_.requests.end() || entry->second.is_answered) return;
  Request& request = entry->second;
  request.is_answered = true;
  if (message.kind == ServiceMessage::Kind::kError) {
    // If an append is not allowed although the previous append on this connection succeeded, the
    // client's permission to write was revoked in between.
    const auto before = run_.requests.find({message.connection, message.id - 1});
    if (message.error->kind == protocol_client::ErrorKind::kNotAllowed && request.is_append &&
        before != run_.requests.end() && before->second.is_append && before->second.has_succeeded) {
      note_feature("revoked role");
    }
    return;
  }
  request.has_succeeded = true;
  for (const std::string_view call : request.calls)
    note_call(call, note.from);
  for (const std::string_view feature : request.features)
    note_feature(feature);
  const scenarios::ClientSettings& clients = run_.options.clients;
  if (request.is_append && clients.restored_entries != 0) note_feature("restored log");
  if (request.is_append && clients.wrong_clocks != 0 &&
      note.at >= Instant() + clients.clocks_wrong_from) {
    note_feature("wrong clocks");
  }
}

std::string FeatureObserver::take() {
  std::string text;
  for (const auto& [call, at_listener] : std::exchange(calls_, {}))
    text += call_name(call, at_listener) + "\n";
  for (const protocol_client::ErrorCause cause : std::exchange(refusals_, {}))
    text += refusal_name(cause) + "\n";
  for (const std::string& name : pair_names(std::exchange(features_, {})))
    text += name + "\n";
  return text;
}

void FeatureCoverage::add(const std::string& taken) {
  for (const std::string& name : split_lines(taken))
    ++seeds_[name];
}

std::string FeatureCoverage::missed() const {
  std::string text;
  for (const std::string& name : demanded_names())
    if (!seeds_.contains(name)) text += fmt::format("  {}\n", name);
  return text;
}

std::string FeatureCoverage::missed_refusals() const {
  std::string text;
  for (int number = 1; number <= static_cast<int>(protocol_client::kLastSentCause); ++number) {
    const auto cause = static_cast<protocol_client::ErrorCause>(number);
    // The first of these is sent only over gRPC, and the second only by real members.  The third is
    // rare.
    if (cause == protocol_client::ErrorCause::kStoppedDuringCall ||
        cause == protocol_client::ErrorCause::kRepairsDirectory ||
        cause == protocol_client::ErrorCause::kChangeBeginning)
      continue;
    const std::string name = refusal_name(cause);
    if (!seeds_.contains(name)) text += fmt::format("  {}\n", name);
  }
  return text;
}

std::string FeatureCoverage::counts_text() const {
  std::set<std::pair<std::uint64_t, std::string>> counts;
  for (const auto& [name, seeds] : seeds_)
    counts.emplace(seeds, name);
  std::string text = "seeds with each call and each pair of features:\n";
  for (const auto& [seeds, name] : counts)
    text += fmt::format("  {:>6}  {}\n", seeds, name);
  return text;
}

}  // namespace holdfast::tools
