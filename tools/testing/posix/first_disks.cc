#include "tools/testing/posix/first_disks.h"

#include <algorithm>

#include "tools/testing/posix/kernel/files/attributes.h"
#include "tools/testing/posix/kernel/line_source.h"

namespace holdfast::posix {
namespace {

// The commands get this multiple of Program::timeout.
constexpr int kFillingTimeouts = 6000;

}  // namespace

sim::FileSystem& disk_of(testing::NodeContext& context) {
  return dynamic_cast<sim::SimFiles&>(context.files()).file_system();
}

void DiskCopy::add(const sim::FileSystem& disk, const std::string& path) {
  const sim::Entry entry = disk.look_up(path.empty() ? "/" : path);
  const std::string& attributes = entry.file ? entry.file->attributes : entry.directory->attributes;
  const std::uint64_t number = from_bytes<Attributes>(attributes).number;
  number_max_ = std::max(number_max_, number);
  if (entry.file) {
    std::shared_ptr<sim::File>& copy = files_by_number_[number];
    if (!copy || number == 0) copy = std::make_shared<sim::File>(*entry.file);
    entries_.emplace_back(path, sim::Entry{.file = copy});
    return;
  }
  entries_.emplace_back(path, sim::Entry{.directory = std::make_shared<sim::Directory>()});
  entries_.back().second.directory->attributes = attributes;
  for (const auto& [name, unused] : entry.directory->entries)
    add(disk, path + "/" + name);
}

void DiskCopy::write_to(sim::FileSystem& disk) const {
  constexpr sim::FileError kDone = sim::FileError::kNone;
  std::map<const sim::File*, std::string_view> first_names;
  for (const auto& [path, entry] : entries_) {
    if (entry.directory) {
      HOLDFAST_CHECK(path.empty() || disk.make_directory(path) == kDone, path);
      disk.look_up(path + "/").directory->attributes = entry.directory->attributes;
    } else if (const auto [first, is_new] = first_names.try_emplace(entry.file.get(), path);
               !is_new) {
      HOLDFAST_CHECK(disk.link(first->second, path) == kDone, path);
    } else {
      std::shared_ptr<sim::File> file;
      HOLDFAST_CHECK(disk.open(path, sim::FileSystem::Existing::kKeep, &file) == kDone, path);
      disk.write(*file, 0, entry.file->bytes);
      disk.set_length(*file, entry.file->length);
      disk.set_reserved(*file, entry.file->reserved);
      file->attributes = entry.file->attributes;
    }
  }
  disk.sync_everything();
  while (disk.new_number() < number_max_) {
  }
}

DiskMaker::DiskMaker(const testing::Program& program,
                     testing::user::RunRecorder& recorder,
                     FirstDisks& disks)
    : recorder_(recorder),
      disks_(disks),
      nodes_left_(program.nodes) {
  servers_.start = [this, &program](const testing::user::Servers::Stage& stage) {
    stage.world.at(Instant() + program.timeout * kFillingTimeouts, [this] { end_run(); });
    for (int id = 1; id <= program.nodes; ++id)
      stage.world.boot({static_cast<std::uint8_t>(id)});
  };
}

bool DiskMaker::allows(testing::NodeContext& context, const Message& output) {
  using enum Message::Kind;
  const bool is_filled = output.kind == kLine && output.text == kDiskIsFilled;
  // Only a seed can judge an assertion.
  const bool is_assertion =
      output.kind == kLine && output.numbers[0] == static_cast<int>(LineSource::kAssertions);
  if (is_filled) {
    disks_.copies.try_emplace(context.self(), disk_of(context));
    disks_.took = std::max(disks_.took, recorder_.now() - Instant());
  } else if (output.kind != kSend && output.kind != kExit && !is_assertion) {
    return true;
  }
  if (--nodes_left_ == 0) end_run();
  return false;
}

// Only a violation ends a run early.  Nobody reads this one.
void DiskMaker::end_run() {
  recorder_.object({}, "ended");
}

}  // namespace holdfast::posix
