#include "tools/holdfast-sim/run/targets.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::tools {
namespace {

struct Place {
  std::string_view file;
  std::string_view point;
};

constexpr Place kPlaces[] = {
#include "point_places.h"
};

// These source files have their coverage points (counters on rare paths) in the code that calls
// them.  The table assigns to each file the points whose descriptions begin with the given prefix.
constexpr std::pair<std::string_view, std::string_view> kRules[] = {
    {"protocol/replica/acceptor.cc", "acceptor:"},
    {"protocol/replica/learner.cc", "learner:"},
    {"protocol/replica/commit_queue.cc", "replica:"},
    {"protocol/replica/log_image.cc", "replica:"},
    {"protocol/members/changer.cc", "members:"},
    {"protocol/replica/member_lists.cc", "members:"},
    {"protocol/paxos/member_steps.cc", "members:"},
    {"storage/database.cc", "storage:"},
    {"storage/leveldb_store.cc", "storage:"},
};

std::optional<Point> point_named(std::string_view name) {
  const auto found = std::ranges::find(points(), name, &PointInfo::name);
  if (found == points().end()) return std::nullopt;
  return static_cast<Point>(found - points().begin());
}

// Returns whether `path` names the source `file`.
bool is_path_of(std::string_view path, std::string_view file) {
  return path == file || path.ends_with("/" + std::string(file));
}

std::set<std::string_view> files_with_points() {
  std::set<std::string_view> files;
  for (const Place& place : kPlaces)
    files.insert(place.file);
  for (const auto& [file, texts] : kRules)
    files.insert(file);
  return files;
}

}  // namespace

Targets points_of_file(std::string_view path) {
  std::string source(path);
  if (source.ends_with(".h")) source.replace(source.size() - 1, 1, "cc");
  Targets targets;
  for (const Place& place : kPlaces) {
    if (!is_path_of(source, place.file)) continue;
    if (const auto point = point_named(place.point)) targets.insert(*point);
  }
  for (const auto& [file, texts] : kRules) {
    if (!is_path_of(source, file)) continue;
    for (std::size_t i = 0; i < points().size(); ++i)
      if (points()[i].text.starts_with(texts)) targets.insert(static_cast<Point>(i));
  }
  return targets;
}

tl::expected<Targets, std::string> find_target(std::string_view name) {
  if (const auto point = point_named(name)) return Targets{*point};
  if (name.find_first_of("./") == std::string_view::npos) {
    return tl::unexpected<std::string>(
        "is neither a coverage point nor a file; use a coverage point that the command `list` "
        "shows, such as kFillAdopts, or a file such as protocol/recovery/recovery.cc");
  }
  Targets targets = points_of_file(name);
  for (const std::string_view file : files_with_points()) {
    const std::string folder(file.substr(0, file.rfind('/') + 1));
    if (name.find('/') == std::string_view::npos)
      targets.merge(points_of_file(folder + std::string(name)));
  }
  if (!targets.empty()) return targets;
  return tl::unexpected(
      fmt::format("is not a file with coverage points; use a coverage point, or one of {}",
                  fmt::join(files_with_points(), ", ")));
}

std::vector<Point> neighbours_of(Point point) {
  const std::string_view name = points()[static_cast<std::size_t>(point)].name;
  const auto count = std::ssize(kPlaces);
  std::vector<std::pair<std::ptrdiff_t, Point>> by_distance;
  for (std::ptrdiff_t own = 0; own < count; ++own) {
    if (kPlaces[own].point != name) continue;
    for (std::ptrdiff_t i = 0; i < count; ++i) {
      const auto other = point_named(kPlaces[i].point);
      if (kPlaces[i].file != kPlaces[own].file || !other || *other == point) continue;
      by_distance.emplace_back(std::max(i - own, own - i), *other);
    }
  }
  std::ranges::sort(by_distance);
  std::vector<Point> nearest;
  for (const auto& [distance, other] : by_distance)
    if (std::ranges::find(nearest, other) == nearest.end()) nearest.push_back(other);
  return nearest;
}

std::string to_string(const Targets& targets) {
  constexpr std::size_t kNamedMax = 4;
  if (targets.size() > kNamedMax) return fmt::format("{} coverage points", targets.size());
  std::vector<std::string_view> names;
  for (const Point point : targets)
    names.push_back(points()[static_cast<std::size_t>(point)].name);
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace holdfast::tools
