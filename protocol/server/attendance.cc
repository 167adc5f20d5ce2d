#include "protocol/server/attendance.h"

#include <algorithm>
#include <tuple>

namespace holdfast::protocol_server {
namespace {

// Rounds down to whole milliseconds, because a response cannot carry a finer time.
Duration since(Instant then, Instant now) {
  return Duration::milliseconds((now - then).ns() / 1'000'000);
}

}  // namespace

void Attendance::note_read(const std::shared_ptr<const Peer>& peer, Position from, Instant now) {
  readers_[peer] = {from, now};
  if (readers_.size() < sweep_size_) return;
  std::erase_if(readers_, [](const auto& reader) { return reader.first.expired(); });
  sweep_size_ = 2 * readers_.size() + 16;
}

void Attendance::note_listeners(const std::vector<Feeds::Fed>& fed,
                                const std::vector<ListedMember>& members,
                                Instant now) {
  for (auto& [address, listener] : listeners_)
    listener.is_gone = true;
  for (const Feeds::Fed& each : fed)
    if (!each.address.empty() && !each.lacks_list) listeners_[each.address] = {now, each.directory};
  for (const ListedMember& member : members) {
    members_.insert(member.address);
    for (const auto& [address, listener] : listeners_) {
      if (member.directory != DirectoryId{} && listener.directory == member.directory)
        members_.insert(address);
    }
  }
  std::erase_if(listeners_, [&](const auto& each) {
    return members_.contains(each.first) || now - each.second.seen > kGoneTime;
  });
  const auto seen = [](const auto& each) { return each.second.seen; };
  while (listeners_.size() > kGoneMax + fed.size())
    listeners_.erase(std::ranges::min_element(listeners_, {}, seen));
}

bool Attendance::forget(const std::string& address) {
  const auto found = listeners_.find(address);
  if (found == listeners_.end()) return false;
  const bool is_gone = found->second.is_gone;
  listeners_.erase(found);
  return is_gone;
}

void Attendance::add_readers(Branch& branch, Instant now) const {
  for (const auto& [weak, read] : readers_) {
    if (const auto peer = weak.lock())
      branch.readers.push_back({peer->name, peer->address, read.from, since(read.at, now)});
  }
  std::ranges::sort(branch.readers, {}, [](const ConnectedReader& reader) {
    return std::tie(reader.from, reader.name, reader.address, reader.idle);
  });
  branch.reader_count = branch.readers.size();
  branch.readers.resize(std::min(branch.readers.size(), kReportedMax));
}

void Attendance::add_gone(Branch& branch, Instant now) const {
  for (const auto& [address, listener] : listeners_)
    if (listener.is_gone) branch.gone.push_back({address, since(listener.seen, now)});
}

}  // namespace holdfast::protocol_server
