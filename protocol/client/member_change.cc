#include "protocol/client/member_change.h"

#include <optional>
#include <utility>
#include <vector>

#include "protocol/client/change_progress.h"

namespace holdfast::protocol_client {
namespace {

class MemberChange {
 public:
  MemberChange(ClusterClient& client,
               ChangeMembersRequest request,
               ListOfMembers seen,
               const ChangeControl& control)
      : client_(client),
        control_(control),
        request_(std::move(request)),
        list_(std::move(seen)),
        wait_(client.dialer(), control) {}

  ClientResult<ListOfMembers> run() {
    while (true) {
      request_.version = list_.version;
      auto answer = client_.change_members(request_, wait_.request_timeout());
      if (answer) {
        list_ = std::move(*answer);
        return follow();
      }
      const Failed& failed = answer.error();
      may_have_begun_ |= failed.kind == ErrorKind::kUnknown;
      ask_again(failed.members);
      wait_.adapt_to(failed);
      const bool has_changed = list_.version != request_.version;
      // If the member list has changed and shows the requested change, or an earlier attempt may
      // have begun it, the call only waits for the result.  Sending the request again could restart
      // a change that an operator has cancelled.
      const bool decides = request_.purpose == ChangeMembersRequest::Purpose::kChange;
      if (has_changed && (progress() != ChangeProgress::kAbsent || (may_have_begun_ && decides)))
        return follow();
      // While the first member list of a change is still being written, no list shows the change.
      // The change that the refusal speaks of may then be this very one, so the call waits.
      const bool is_early = list_.goal.empty() && failed.cause == ErrorCause::kChangeBeginning;
      const bool may_pass = has_changed || is_early || failed.kind == ErrorKind::kNewcomerWaits ||
                            is_temporary_error(failed.kind) || failed.kind == ErrorKind::kUnknown;
      // A request that is sent just before the timeout may fail with another error text for lack of
      // time.  That text is ignored, because a new text counts as progress and restarts the
      // timeout.
      const bool is_cut_short =
          waits_for_ && !has_changed && wait_.left() <= control_.poll_interval;
      if (!may_pass || !wait_for(is_cut_short ? *waits_for_ : failed.text)) return give_up(failed);
    }
  }

 private:
  static tl::unexpected<Failed> unknown(std::string text) {
    return tl::unexpected(Failed{.kind = ErrorKind::kUnknown, .text = std::move(text)});
  }

  ChangeProgress progress() const { return progress_of(request_, list_); }

  // Reports that the change waits for `what`, and pauses once.  Returns false if the call must end.
  bool wait_for(const std::string& what) {
    if (waits_for_ != what) {
      // The timeout restarts whenever the change waits for something new.  It does not restart for
      // the first obstacle, because the first request has already spent time waiting for it.
      if (waits_for_) wait_.restart();
      waits_for_ = what;
      control_.report(what);
    }
    if (wait_.is_over()) return false;
    wait_.pause();
    return !control_.is_interrupted();
  }

  // Updates `list_`.  The first member that answers may be cut off and have an old list.  So all
  // members are asked while the list differs from `named`, the members that a refusal has listed.
  void ask_again(const std::vector<ListedClient>& named = {}) {
    const auto take = [this](ClientResult<ListOfMembers> list) {
      if (list && list->version >= list_.version) list_ = std::move(*list);
    };
    take(client_.members(wait_.request_timeout()));
    for (const auto& member : std::vector(client_.options().members)) {
      if (!named.empty() && named != list_.members)
        take(client_.members(member.id, wait_.request_timeout()));
    }
  }

  // Waits for the end of a change that has begun.  The cluster continues the change even if this
  // call gives up.
  ClientResult<ListOfMembers> follow() {
    wait_.restart();
    while (progress() == ChangeProgress::kUnderWay) {
      const std::string text = "members " + names_of(list_.members) + " become " +
                               names_of(list_.goal) + (list_.waits_for.empty() ? "" : ": ") +
                               list_.waits_for;
      if (!wait_for(text)) {
        return unknown(text +
                       "; the change goes on by itself: see `holdfast member list`, or stop it "
                       "with `holdfast member cancel`");
      }
      ask_again();
    }
    if (progress() == ChangeProgress::kAbsent) return tl::unexpected(overruled(list_));
    return list_;
  }

  // If an earlier attempt may have begun the change, the outcome is unknown, whatever the last
  // error says.
  tl::unexpected<Failed> give_up(Failed failed) const {
    if (may_have_begun_) {
      auto open = unknown(
          "outcome unknown: the members may have changed, or may still change; see `holdfast "
          "member list`; last error: " +
          failed.text);
      open.value().cause = failed.cause;
      return open;
    }
    if (failed.kind == ErrorKind::kNewcomerWaits) {
      failed.text +=
          request_.finishes()
              ? "; the other members may already be unable to go back to an older release"
              : "; nothing was changed";
      if (request_.moved) failed.kind = ErrorKind::kChangeRefused;
    } else if (request_.moved && is_temporary_error(failed.kind)) {
      failed.text += "; if most members have new addresses, run `holdfast member move --all`";
    }
    return tl::unexpected(std::move(failed));
  }

  ClusterClient& client_;
  const ChangeControl& control_;
  ChangeMembersRequest request_;
  // The newest member list that this call has seen.
  ListOfMembers list_;
  bool may_have_begun_ = false;
  std::optional<std::string> waits_for_;
  ChangeWait wait_;
};

}  // namespace

void ChangeWait::adapt_to(const Failed& failed) {
  // More time helps only if a machine has not answered yet, and not if it is known to be down.
  if (failed.cause != ErrorCause::kMachineSilent) return;
  raised_ = std::min(std::max(control_.request_timeout, raised_) * 2, control_.request_timeout_max);
}

ClientResult<ListOfMembers> change_and_wait(ClusterClient& client,
                                            ChangeMembersRequest request,
                                            ListOfMembers seen,
                                            const ChangeControl& control) {
  return MemberChange(client, std::move(request), std::move(seen), control).run();
}

std::string names_of(const std::vector<ListedClient>& members) {
  std::string names;
  for (const ListedClient& member : members) {
    names += names.empty() ? "" : ", ";
    names += member.id == NodeId{} ? member.address : std::to_string(int{member.id.value});
  }
  return names;
}

}  // namespace holdfast::protocol_client
