#include "tools/holdfast-sim/explain/saved_files.h"

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "sim/world.h"

#include "scenarios/log_subject.h"
#include "scenarios/plan/subject.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

// Copies one simulated disk.  Its functions throw fs::filesystem_error.
class DiskSaver {
 public:
  DiskSaver(const scenarios::Subject& subject, fs::path root)
      : subject_(subject),
        root_(std::move(root)) {}

  // `path` is relative to the root of the disk.
  void save(const sim::Entry& entry, const fs::path& path) const {
    const fs::path copy = root_ / path;
    const scenarios::FileKind kind =
        subject_.kind_of_file(entry.file ? entry.file->attributes : entry.directory->attributes);
    if (kind.link_target) return fs::create_symlink(inside(*kind.link_target, path), copy);
    if (entry.file) {
      write(*entry.file, copy);
    } else {
      fs::create_directories(copy);
      for (const auto& [name, child] : entry.directory->entries)
        save(child, path / name);
    }
    if (!kind.permissions) return;
    // The user must be able to read the copy, and to remove it.
    const fs::perms own = entry.file ? fs::perms::owner_read : fs::perms::owner_all;
    fs::permissions(copy, (static_cast<fs::perms>(*kind.permissions) & fs::perms::all) | own);
  }

 private:
  // Returns a target that stays inside the copy.  Otherwise a server that is started on the copy
  // could follow the link, and change real files.
  static fs::path inside(const fs::path& target, const fs::path& link) {
    const fs::path folder = "/" / link.parent_path();
    return (folder / target).lexically_normal().lexically_relative(folder);
  }

  static void write(const sim::File& file, const fs::path& copy) {
    std::ofstream out(copy, std::ios::binary | std::ios::noreplace);
    out << file.bytes;
    out.close();
    if (!out) throw fs::filesystem_error("", copy, {errno, std::generic_category()});
    fs::resize_file(copy, file.size());
  }

  const scenarios::Subject& subject_;
  const fs::path root_;
};

}  // namespace

std::string problem_with_folder(const std::string& folder) {
  std::error_code error;
  if (!fs::exists(folder, error) ||
      (fs::is_directory(folder, error) && fs::is_empty(folder, error)))
    return "";
  return fmt::format("--save-files: {} exists, and is no empty folder; name a new one", folder);
}

std::string save_files(sim::World& world,
                       const scenarios::RunPlan& plan,
                       const std::string& folder) {
  bool has_saved = false;
  for (NodeId id{1}; id.value <= plan.world.nodes; ++id.value) {
    world.disk(id).show_power_loss();
    const sim::Entry root = world.disk(id).file_system().look_up("/");
    if (root.directory->entries.empty()) continue;
    const DiskSaver saver(subject_of(plan), fs::path(folder) / fmt::format("node{}", id.value));
    try {
      saver.save(root, "");
    } catch (const fs::filesystem_error& error) {
      return fmt::format(
          "--save-files: cannot write {}: {}; the copy is incomplete, so name another folder",
          error.path1().string(),
          error.code().message());
    }
    has_saved = true;
  }
  return has_saved ? "" : "--save-files: no machine has a file when this run ends";
}

}  // namespace holdfast::tools
