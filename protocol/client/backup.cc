#include "protocol/client/backup.h"

#include <algorithm>
#include <vector>

#include "protocol/client/pin.h"
#include "protocol/client/readers.h"

namespace holdfast::protocol_client {
namespace {

// A backup starts again if a truncation removes entries that it has yet to copy, or if its member
// goes away before the first page.  It gives up after this many attempts.
constexpr int kBackupAttempts = 5;

bool has_gone_away(const Failed& failed) {
  return failed.kind == ErrorKind::kUnreachable || failed.kind == ErrorKind::kBroken ||
         failed.kind == ErrorKind::kStopping || failed.kind == ErrorKind::kNotReady;
}

// Returns true if every member would give this answer to a read.
bool is_final(const ClientResult<Entries>& page) {
  return page || page.error().kind == ErrorKind::kTruncated ||
         page.error().kind == ErrorKind::kNotAllowed;
}

class BackupCall {
 public:
  BackupCall(ClusterClient& client, const BackupControl& control)
      : client_(client),
        control_(control) {}

  ClientResult<BackupEnd> run() {
    for (int attempt = 1;; ++attempt) {
      const auto source = choose_source();
      auto end = source.and_then([this](const Address& at) { return try_once(at); });
      const bool has_lost_source =
          source && !end && !has_begun_ && !control_.at && has_gone_away(end.error());
      const bool may_repeat =
          attempt < kBackupAttempts && (control_.can_begin_again || !has_begun_);
      if ((end == BackupEnd::kOvertaken || has_lost_source) && may_repeat) continue;
      pin_.release();
      return end;
    }
  }

 private:
  ClientResult<Address> choose_source() {
    if (control_.at) return *control_.at;
    return choose_voter(client_, control_.timeout).map([this](NodeId member) {
      return client_.options().members[place_of(client_.options(), member)].address;
    });
  }

  ClientResult<BackupEnd> try_once(const Address& at) {
    // The member catches up first.  Otherwise its member list may name an earlier format, or none
    // of the present members.
    if (const auto current = control_.catch_up(at); !current)
      return tl::unexpected(current.error());
    // The retention settings are read before the backup's end is chosen, so that no hold (a
    // position that a reader protects from truncation) lies beyond that end.
    BackupRange range;
    if (auto failed = ask_settings(at, range)) return tl::unexpected(std::move(*failed));
    pin_.set(Position{});
    // The log's first position is read before its end, so that the backup has every entry that was
    // appended before the truncation to that position.  For a replicated service, those entries
    // include the snapshot that replaces the truncated ones.
    const auto status = client_.status(at, control_.timeout);
    if (!status) return tl::unexpected(status.error());
    const auto upto = control_.catch_up(at);
    if (!upto) return tl::unexpected(upto.error());
    if (!*upto) return BackupEnd::kEmpty;
    if (**upto < status->begin) return BackupEnd::kOvertaken;
    range.begin = status->begin;
    range.end = **upto;
    range.gaps = status->gaps;
    return copy(at, range);
  }

  // Reads the log's settings into `range`.  The call fails without them, because they include the
  // access roles: a backup that lacks those would let every client into the restored cluster.
  std::optional<Failed> ask_settings(const Address& at, BackupRange& range) {
    const auto list = client_.members(at, control_.timeout);
    if (!list) return list.error();
    if (list->version > 0) range.format = std::max(list->format, kFormat4);
    const auto report = client_.show_retention(control_.timeout);
    if (!report) {
      return Failed{.kind = report.error().kind == ErrorKind::kUnknown ? ErrorKind::kDeadline
                                                                       : report.error().kind,
                    .text =
                        "the settings of the log cannot be read; repeat it when `holdfast "
                        "retention show` works: " +
                        report.error().text,
                    .cause = report.error().cause};
    }
    range.retention = report->retention;
    range.access = report->access;
    return std::nullopt;
  }

  ClientResult<BackupEnd> copy(Address at, const BackupRange& range) {
    has_begun_ = true;
    if (!control_.begin(range)) return BackupEnd::kStopped;
    for (std::optional<Position> next = range.begin; next && *next <= range.end;) {
      pin_.advance(*next);
      const ReadRequest rest{.from = next, .to = range.end};
      auto page = read_page(at, rest);
      if (!is_final(page)) page = read_elsewhere(at, rest, page.error());
      if (!page && page.error().kind == ErrorKind::kTruncated) return BackupEnd::kOvertaken;
      if (!page) return tl::unexpected(page.error());
      if (page->next)
        client_.read_ahead(at, {.from = page->next, .to = range.end}, control_.timeout);
      if (!control_.add(*page)) return BackupEnd::kStopped;
      next = page->next;
    }
    return BackupEnd::kComplete;
  }

  ClientResult<Entries> read_page(const Address& at, const ReadRequest& rest) {
    return client_.read_while_moving(
        at, rest, control_.timeout, control_.page_time_max, Consistency::kStale);
  }

  // Returns the machines to ask after `at` has failed, with `at` as the last.
  std::vector<Address> sources_after(const Address& at) const {
    std::vector<Address> sources;
    for (const ClientOptions::Member& member : client_.options().members)
      if (!control_.at && member.address != at) sources.push_back(member.address);
    sources.push_back(at);
    return sources;
  }

  // Asks the members in turn until one gives the page, and sets `at` to that one.  A machine gives
  // only chosen entries, so the pages of all machines fit together.  A member catches up only if it
  // lacks the page, because that takes a quorum, and a read does not.
  ClientResult<Entries> read_elsewhere(Address& at, const ReadRequest& rest, const Failed& first) {
    Dialer& dialer = client_.dialer();
    const Instant end = dialer.now() + control_.timeout;
    do {
      for (const Address& other : sources_after(at)) {
        pin_.advance(*rest.from);
        auto page = read_page(other, rest);
        if (!is_final(page) && !has_gone_away(page.error()) && control_.catch_up(other))
          page = read_page(other, rest);
        if (!is_final(page)) continue;
        at = other;
        return page;
      }
      dialer.sleep_until(dialer.now() + client_.options().pause);
    } while (dialer.now() < end);
    return tl::unexpected(Failed{
        .kind = first.kind,
        .text = "the backup got no entries from position " + std::to_string(rest.from->value) +
                " on; `holdfast status` says whether a member is down or has met damage: " +
                first.text});
  }

  ClusterClient& client_;
  const BackupControl& control_;
  bool has_begun_ = false;
  // Protects the entries that the backup has yet to copy.
  Pin pin_{client_, "", control_.timeout};
};

}  // namespace

ClientResult<BackupEnd> take_backup(ClusterClient& client, const BackupControl& control) {
  return BackupCall(client, control).run();
}

}  // namespace holdfast::protocol_client
