#include "protocol/client/backup.h"

#include "protocol/client/pin.h"
#include "protocol/client/readers.h"

namespace holdfast::protocol_client {
namespace {

// A backup starts again if a truncation removes entries that it has yet to copy.  It gives up after
// this many attempts.
constexpr int kBackupAttempts = 5;

class BackupCall {
 public:
  BackupCall(ClusterClient& client, const BackupControl& control)
      : client_(client),
        control_(control) {}

  ClientResult<BackupEnd> run() {
    for (int attempt = 1;; ++attempt) {
      auto end = try_once();
      const bool may_repeat =
          attempt < kBackupAttempts && (control_.can_begin_again || !has_begun_);
      if (end == BackupEnd::kOvertaken && may_repeat) continue;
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

  ClientResult<BackupEnd> try_once() {
    const auto source = choose_source();
    if (!source) return tl::unexpected(source.error());
    const Address& at = *source;
    // The member catches up first.  Otherwise it may lack the first member list, which stores the
    // retention settings, and the backup would lack those settings.
    if (const auto current = control_.catch_up(at); !current)
      return tl::unexpected(current.error());
    // The retention settings are read before the backup's end is chosen, so that no hold (a
    // position that a reader protects from truncation) lies beyond that end.
    BackupRange range;
    if (auto failed = ask_settings(at, range)) return tl::unexpected(std::move(*failed));
    if (may_pin_) pin_.set(Position{});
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
    return copy(at, range);
  }

  // Reads the log's settings into `range`.  A backup without retention settings is better than no
  // backup.  But from storage format 3 on the settings include the clients' access roles, so the
  // call fails: a backup without them would let every client into the restored cluster.
  std::optional<Failed> ask_settings(const Address& at, BackupRange& range) {
    // Until `upgrade --finish` has run, a log from an older release may have no stored member list
    // and no settings, and its coordinator may not know the request for them.
    const auto list = client_.members(at, control_.timeout);
    if (list ? list->version == 0 : list.error().kind == ErrorKind::kRefused) {
      range.retention = Retention();
      return std::nullopt;
    }
    if (!list) return list.error();
    range.format = list->format;
    may_pin_ = true;
    const auto report = client_.show_retention(control_.timeout);
    if (report) {
      range.retention = report->retention;
      range.access = report->access;
    } else if (range.format >= kFormat3) {
      return Failed{.kind = report.error().kind == ErrorKind::kUnknown ? ErrorKind::kDeadline
                                                                       : report.error().kind,
                    .text =
                        "the settings of the log cannot be read; repeat it when `holdfast "
                        "retention show` works: " +
                        report.error().text};
    } else {
      control_.lacks_retention(report.error());
    }
    return std::nullopt;
  }

  ClientResult<BackupEnd> copy(const Address& at, const BackupRange& range) {
    has_begun_ = true;
    if (!control_.begin(range)) return BackupEnd::kStopped;
    for (std::optional<Position> next = range.begin; next && *next <= range.end;) {
      if (may_pin_) pin_.advance(*next);
      const auto page = client_.read_while_moving(
          at, {.from = next, .to = range.end}, control_.timeout, control_.page_time_max);
      if (!page && page.error().kind == ErrorKind::kTruncated) return BackupEnd::kOvertaken;
      if (!page) return tl::unexpected(page.error());
      if (page->next)
        client_.read_ahead(at, {.from = page->next, .to = range.end}, control_.timeout);
      if (!control_.add(*page)) return BackupEnd::kStopped;
      next = page->next;
    }
    return BackupEnd::kComplete;
  }

  ClusterClient& client_;
  const BackupControl& control_;
  bool has_begun_ = false;
  // True if the log may be truncated automatically.  The backup then needs `pin_`, which protects
  // the entries that it has yet to copy.
  bool may_pin_ = false;
  Pin pin_{client_, "", control_.timeout};
};

}  // namespace

ClientResult<BackupEnd> take_backup(ClusterClient& client, const BackupControl& control) {
  return BackupCall(client, control).run();
}

}  // namespace holdfast::protocol_client
