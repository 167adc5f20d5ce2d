#include "scenarios/explore/storage_check.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"
#include "protocol/env/state_hash.h"

#include "sim/disk/file_system.h"

#include "scenarios/explore/disk_image.h"
#include "scenarios/explore/machine.h"

namespace holdfast::scenarios {
namespace {

// Describes a power failure during one change of the store.
struct Loss {
  std::uint64_t changes = 0;  // The number of file changes that the device had completed.
  std::size_t left = 0;       // The number of units of unsynced bytes that survive.
  sim::UnsyncedEntries entries = sim::UnsyncedEntries::kLost;
  std::uint64_t key = 0;  // The seed that selects the surviving directory changes.
};

StateName name_of_files(const sim::FileSystemImage& image) {
  StateHash hash;
  for (const auto& [path, bytes] : image.files) {
    hash.add(path);
    hash.add(bytes);
  }
  return hash.name();
}

// The contents that the store may have after the power failure.
struct Allowed {
  DiskImage before;
  DiskImage after;
  bool partly = false;  // True for a deletion, which may remove only some of its records.

  bool is_before(const DiskImage& found) const {
    return found.bytes_as_opened() == before.bytes_as_opened();
  }

  bool is_after(const DiskImage& found) const {
    return found.bytes_as_opened() == after.bytes_as_opened();
  }

  bool holds(const DiskImage& found) const {
    if (is_before(found) || is_after(found)) return true;
    if (!partly || found.metadata != before.metadata) return false;
    const auto within = [](const DiskImage& small, const DiskImage& large) {
      for (const auto& [position, action] : small.records) {
        const auto place = large.records.find(position);
        if (place == large.records.end() || !(place->second == action)) return false;
      }
      return true;
    };
    return within(after, found) && within(found, before);
  }
};

class Check {
 public:
  Check(const StoreTrace& trace, const StorageCheckOptions& options)
      : trace_(trace),
        options_(options) {}

  StorageChecked run() {
    for (StoreTrace::Place place = 1; place <= trace_.steps() && checked_.problem.empty();
         ++place) {
      if (options_.go_on && !options_.go_on(checked_.steps)) {
        checked_.stopped = true;
        break;
      }
      check(place);
      ++checked_.steps;
    }
    return std::move(checked_);
  }

 private:
  static constexpr std::uint64_t kSubsets = 4;

  // Returns a machine on which all changes before `place` have been made.
  std::unique_ptr<Machine> machine_before(StoreTrace::Place place) const {
    auto machine = std::make_unique<Machine>(
        Machine::ExecutionOptions{.log_padding = options_.log_padding,
                                  .directories_unsynced = options_.directories_unsynced});
    const std::vector<StoreTrace::Place> way = trace_.way_to(place);
    machine->prepare(trace_.step(way.front()).change.image);
    for (const StoreTrace::Place each : way)
      if (each != place) HOLDFAST_CHECK(machine->apply(trace_.step(each).change).has_value());
    return machine;
  }

  // Computes what the store may hold after a power failure during the change at `place`, by
  // replaying the changes on the model checker's abstract disk.
  Allowed allowed(StoreTrace::Place place) const {
    const std::vector<StoreTrace::Place> way = trace_.way_to(place);
    CheckedStore model(trace_.step(way.front()).change.image);
    Allowed all;
    all.before = all.after = model.disk();
    for (const StoreTrace::Place each : way) {
      const StoreChange& change = trace_.step(each).change;
      all.before = model.disk();
      if (change.kind == StoreChange::Kind::kWrite) HOLDFAST_CHECK(model.write(change.batch));
      if (change.kind == StoreChange::Kind::kErase) {
        HOLDFAST_CHECK(model.erase_below(change.bound, change.records_max));
      }
      all.after = model.disk();
      all.partly = change.kind == StoreChange::Kind::kErase;
    }
    return all;
  }

  void check(StoreTrace::Place place) {
    const Allowed wanted = allowed(place);
    const std::uint64_t changes = check_whole(place, wanted);
    std::set<StateName> known;
    for (Loss loss; loss.changes <= changes && checked_.problem.empty(); ++loss.changes) {
      bool more = true;
      for (loss.left = 0; more && checked_.problem.empty(); ++loss.left)
        more = lose(place, wanted, loss, known);
    }
  }

  // Makes the change without a failure, after which the store and the model must agree.  Returns
  // the number of file changes that it took.
  std::uint64_t check_whole(StoreTrace::Place place, const Allowed& wanted) {
    const std::unique_ptr<Machine> machine = machine_before(place);
    const std::uint64_t before = machine->port().changes();
    HOLDFAST_CHECK(machine->apply(trace_.step(place).change).has_value());
    const std::uint64_t changes = machine->port().changes() - before;
    machine->close();
    machine->port().begin_life();
    const auto found = machine->contents();
    if (!found || !wanted.is_after(*found)) {
      complain(place, "nothing failed, but the contents differ from the checker's model", found);
    }
    return changes;
  }

  // Tries `loss` with every outcome for unsynced directory changes.  Returns false if no more
  // unsynced bytes are left to try.
  bool lose(StoreTrace::Place place, const Allowed& wanted, Loss loss, std::set<StateName>& known) {
    using Entries = sim::UnsyncedEntries;
    bool more = true;
    for (const Entries entries :
         {Entries::kLost, Entries::kKept, Entries::kPrefix, Entries::kSubset}) {
      loss.entries = entries;
      const bool drawn = entries == Entries::kPrefix || entries == Entries::kSubset;
      for (loss.key = 0; loss.key < (drawn ? kSubsets : 1); ++loss.key) {
        if (!checked_.problem.empty()) return false;
        more = lose_once(place, wanted, loss, known) && more;
      }
      // If no directory change is pending, all outcomes are the same.
      if (entries == Entries::kKept && !directories_matter_) break;
    }
    return more;
  }

  bool lose_once(StoreTrace::Place place,
                 const Allowed& wanted,
                 const Loss& loss,
                 std::set<StateName>& known) {
    const std::unique_ptr<Machine> machine = machine_before(place);
    machine->port().die_after(loss.changes, 0);
    (void)machine->apply(trace_.step(place).change);
    machine->port().die();
    machine->close();
    const bool more = machine->files().keep_first(loss.left, options_.cut_bytes);
    machine->files().lose_power({.data = sim::UnsyncedData::kPrefix, .entries = loss.entries},
                                loss.key);
    machine->port().begin_life();
    ++checked_.losses;
    const StateName name = name_of_files(machine->files().snapshot());
    if (loss.entries == sim::UnsyncedEntries::kLost) name_when_lost_ = name;
    directories_matter_ = name != name_when_lost_;
    if (!known.insert(name).second) return more;
    ++checked_.images;
    const auto found = machine->contents();
    if (!found || !wanted.holds(*found)) {
      complain(place,
               fmt::format("the power failed after {} changes of files, with {} bytes of what was "
                           "not synced, directories {} ({})",
                           loss.changes,
                           loss.left * options_.cut_bytes,
                           static_cast<int>(loss.entries),
                           loss.key),
               found);
      return false;
    }
    if (wanted.is_after(*found) && !wanted.is_before(*found)) ++checked_.kept;
    return more;
  }

  void complain(StoreTrace::Place place,
                const std::string& how,
                const StoreResult<DiskImage>& found) {
    static constexpr const char* kKinds[] = {"open", "write", "erase"};
    const StoreTrace::Step& step = trace_.step(place);
    checked_.problem =
        fmt::format("step {} of the trace (change {} since the boot: {}): {}: {}",
                    place,
                    step.depth,
                    kKinds[static_cast<std::size_t>(step.change.kind)],
                    how,
                    found ? fmt::format("{} records are there, which match neither the state "
                                        "before the change nor the state after it",
                                        found->records.size())
                          : "it does not open: " + found.error().text);
  }

  const StoreTrace& trace_;
  const StorageCheckOptions& options_;
  StorageChecked checked_;
  StateName name_when_lost_;
  bool directories_matter_ = false;
};

}  // namespace

StorageChecked check_storage(const StoreTrace& trace, const StorageCheckOptions& options) {
  HOLDFAST_REQUIRE(options.cut_bytes > 0);
  return Check(trace, options).run();
}

}  // namespace holdfast::scenarios
