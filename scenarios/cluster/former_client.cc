#include "scenarios/cluster/former_client.h"

#include <array>
#include <optional>
#include <string>

#include "scenarios/backups/backup.h"

namespace holdfast::scenarios {
namespace {

class FormerClient {
 public:
  explicit FormerClient(ClientCalls& calls)
      : calls_(calls),
        at_(calls.any_machine()),
        gap_(calls.host().notebook.gaps().list().back()),
        lost_(gap_.first + 1 + calls.below(kLostPositions - 1)) {}

  void read_from_lost_position() {
    const auto page = connect(Certificate::kReader).read(at_, {.from = lost_}, calls_.timeout());
    if (page && !page->entries.empty()) wrong("a read skips entries");
    if (!page) judge(page.error());
  }

  void follow_from_lost_position() {
    using Kind = protocol_client::Followed::Kind;
    const auto followed = connect(Certificate::kReader).follow(at_, lost_, calls_.timeout());
    if (!followed || followed->kind == Kind::kNothingYet) return;
    if (followed->kind != Kind::kTruncated || followed->begin <= gap_.last)
      wrong("a follower is not told where the log goes on");
  }

  void hold_from_lost_position() {
    const auto held = connect(Certificate::kOperator).set_hold({"former", lost_}, calls_.timeout());
    held ? wrong("a hold succeeds") : judge(held.error());
  }

  void truncate_to_lost_position() {
    const auto done = connect(Certificate::kCleaner).truncate(lost_, calls_.timeout());
    done ? wrong("a truncation succeeds") : judge(done.error());
  }

  void read_on_after_backup() {
    std::optional<Position> from = gap_.first;
    const auto page = connect(Certificate::kReader).read(at_, {.from = from}, calls_.timeout());
    if (page) return calls_.record_page("ClusterClient::read", from, *page);
    const bool is_truncated = calls_.host().judges.facts().chosen().truncated() > gap_.last.next();
    if (page.error().gap || (page.error().kind == ErrorKind::kTruncated && !is_truncated)) {
      calls_.object(properties::kBackups,
                    "a reader that has read exactly the backup gets " + error_text(page.error()));
    }
  }

  void repeat_restored_append() {
    const auto page = connect(Certificate::kReader).read(at_, {}, calls_.timeout());
    if (!page || page->entries.empty()) return;
    const protocol_client::ReadEntry& entry = page->entries[calls_.below(page->entries.size())];
    if (entry.position >= gap_.first || entry.key == IdempotencyKey{}) return;
    const auto again = connect(Certificate::kWriter)
                           .append_again(*entry.bytes, calls_.timeout(), entry.key, Position{});
    if (!again || *again == entry.position) return;
    calls_.object(properties::kBackups,
                  "a repeat of the restored entry at position " +
                      std::to_string(entry.position.value) + " gets position " +
                      std::to_string(again->value));
  }

 private:
  using ErrorKind = protocol_client::ErrorKind;

  SimClient connect(Certificate certificate) { return calls_.connect(at_, certificate, true); }

  void judge(const protocol_client::Failed& failed) {
    if (failed.kind == ErrorKind::kTruncated && failed.gap != gap_)
      wrong("the error does not name the end of the backup");
  }

  void wrong(const std::string& what) {
    calls_.object(
        properties::kBackups,
        "position " + std::to_string(lost_.value) + " was lost in the restore, but " + what);
  }

  ClientCalls& calls_;
  const NodeId at_;
  const Interval gap_;
  const Position lost_;
};

}  // namespace

void act_as_former_client(ClientCalls& calls) {
  constexpr std::array kCalls{&FormerClient::read_from_lost_position,
                              &FormerClient::follow_from_lost_position,
                              &FormerClient::hold_from_lost_position,
                              &FormerClient::truncate_to_lost_position,
                              &FormerClient::read_on_after_backup,
                              &FormerClient::repeat_restored_append};
  FormerClient client(calls);
  (client.*kCalls.at(calls.below(kCalls.size())))();
}

}  // namespace holdfast::scenarios
