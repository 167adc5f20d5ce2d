#pragma once

// The order in which the changes of a FileSystem's directories can become durable.

namespace holdfast::sim {

// Returns true if the directory change `later` is durable only if `earlier` is.  A file that has
// durably moved or gone was durably there before.  Directories move in order, because two of them
// could otherwise end up within each other.
template <typename Change>
bool cannot_survive_without(const Change& later, const Change& earlier) {
  const auto moves_directory = [](const Change& change) {
    return change.entry.directory && change.from && change.to;
  };
  return later.entry == earlier.entry || (moves_directory(later) && moves_directory(earlier));
}

}  // namespace holdfast::sim
