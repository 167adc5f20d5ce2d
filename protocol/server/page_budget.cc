#include "protocol/server/page_budget.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {
namespace {

// Reads that wait for memory are also checked this often, for their deadlines, and because a read
// that was resumed may fail and leave its memory unused.
constexpr Duration kWaiterCheckInterval = Duration::milliseconds(100);

std::size_t page_bytes_of(const ReadEntry& entry) {
  return entry.bytes->size() + PageBudget::kEntryOverheadBytes;
}

}  // namespace

PageBudget::PageBudget(Loop& loop, std::size_t bytes_max)
    : loop_(loop),
      bytes_(bytes_max),
      timer_(loop, [this] { check(); }) {
  HOLDFAST_REQUIRE(bytes_max > 0);
}

// A connection that has no unsent page of entries may take an entry of any size.  Otherwise a large
// entry could never be read.
bool PageBudget::admits(const std::string& connection, std::size_t bytes, std::size_t used) const {
  if (!bytes_by_connection_.contains(connection)) return used < bytes_.limit();
  return used + bytes <= bytes_.limit() - bytes_.limit() / 4;
}

// Returns the size limit for a page of entries, which shrinks as the memory budget fills.  With the
// default budget, the first 32 readers that stall hold full-size pages, the next 256 hold 128 KiB
// each (1/1024 of the budget), and the next 4,096 hold 16 KiB each (1/8192).
std::size_t PageBudget::page_bytes_max() const {
  if (bytes_.used() < bytes_.limit() / 4) return bytes_.limit() / 4;
  return bytes_.used() < bytes_.limit() / 2 ? bytes_.limit() / 1024 : bytes_.limit() / 8192;
}

std::optional<PageBudget::Charge> PageBudget::take(const std::string& connection, Entries& page) {
  std::vector<ReadEntry>& entries = page.entries;
  if (entries.empty()) return Charge();
  std::size_t bytes = page_bytes_of(entries.front());
  if (!admits(connection, bytes, bytes_.used())) return std::nullopt;
  const std::size_t most = page_bytes_max();
  std::size_t count = 1;
  for (; count < entries.size(); ++count) {
    const std::size_t more = bytes + page_bytes_of(entries[count]);
    if (more > most || !bytes_.has_room_for(more)) break;
    bytes = more;
  }
  if (count < entries.size()) {
    entries.resize(count);
    page.next = entries.back().position.next();
  }
  bytes_.add(bytes);
  bytes_by_connection_[connection] += bytes;
  return Charge(
      this, [weak = weak_from_this(), connection, bytes, token = charges_.token()](const void*) {
        if (const auto self = weak.lock()) self->release(connection, bytes);
      });
}

void PageBudget::release(const std::string& connection, std::size_t bytes) {
  const auto held = bytes_by_connection_.find(connection);
  HOLDFAST_CHECK(held != bytes_by_connection_.end() && held->second >= bytes);
  bytes_.remove(bytes);
  held->second -= bytes;
  if (held->second == 0) bytes_by_connection_.erase(held);
  if (!waiting_.empty()) timer_.set(loop_.now());
}

void PageBudget::wait(const Entries& page, Waiter waiter) {
  HOLDFAST_REQUIRE(!page.entries.empty());
  waiting_.push_back({std::move(waiter), page_bytes_of(page.entries.front())});
  if (!timer_.is_set()) timer_.set(loop_.now() + kWaiterCheckInterval);
}

// Resumes only as many reads as will fit, oldest first, since each of them reads a whole page.
void PageBudget::check() {
  std::size_t planned = bytes_.used();
  std::vector<std::function<void()>> due;
  for (Waiting& one : std::exchange(waiting_, {})) {
    if (one.waiter.reader.expired()) continue;
    if (admits(one.waiter.connection, one.bytes, planned)) {
      planned += one.bytes;
      due.push_back(std::move(one.waiter.resume));
    } else if (one.waiter.deadline <= loop_.now()) {
      due.push_back(std::move(one.waiter.expire));
    } else {
      waiting_.push_back(std::move(one));
    }
  }
  if (!waiting_.empty()) timer_.set(loop_.now() + kWaiterCheckInterval);
  for (const auto& call : due)
    call();
}

void PageBudget::check_state() const {
  std::size_t sum = 0;
  for (const auto& [connection, held] : bytes_by_connection_) {
    HOLDFAST_CHECK(held > 0, connection);
    sum += held;
  }
  HOLDFAST_CHECK(sum == bytes_.used(), sum, bytes_.used());
  HOLDFAST_CHECK(bytes_by_connection_.size() <= charges_.count(), sum, charges_.count());
  HOLDFAST_CHECK(waiting_.empty() || timer_.is_set(), waiting_.size());
}

}  // namespace holdfast::protocol_server
