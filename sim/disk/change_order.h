#pragma once

// The order in which the changes of a FileSystem's directories can become durable.

namespace holdfast::sim {

// Returns true if the directory change `later` can be durable only if `earlier` is.  That holds for
// two changes of the same file, because a file must exist before it can be moved or removed.  It
// also holds for two moves of directories, which could otherwise end up inside each other.
template <typename Change>
bool cannot_survive_without(const Change& later, const Change& earlier) {
  const auto moves_directory = [](const Change& change) {
    return change.entry.directory && change.from && change.to;
  };
  return later.entry == earlier.entry || (moves_directory(later) && moves_directory(earlier));
}

}  // namespace holdfast::sim
