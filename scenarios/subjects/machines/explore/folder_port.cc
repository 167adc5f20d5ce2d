#include "scenarios/subjects/machines/explore/folder_port.h"

#include <algorithm>
#include <cerrno>
#include <memory>

namespace holdfast::testing::checker {
namespace {

std::string in_quotes(const std::string& name) {
  return "'" + name + "'";
}

}  // namespace

class FolderPort::Handle final : public OpenFile {
 public:
  Handle(FolderPort& port, Folder::File file, std::string name, bool writes)
      : port_(port),
        file_(file),
        name_(std::move(name)),
        writes_(writes) {
    ++port_.handles_;
  }

  ~Handle() override { --port_.handles_; }

  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const override {
    const std::string_view part = contents().substr(std::min(at, contents().size()), bytes);
    *got = part.copy(to, bytes);
    return port_.answer(0, part);
  }

  int write(std::uint64_t at, std::string_view bytes) override {
    if (!writes_) return port_.answer(EBADF);
    if (at != contents().size()) {
      return port_.refuse("writes to " + name_ + " elsewhere than at its end");
    }
    return port_.change("writes " + std::to_string(bytes.size()) + " bytes to " + name_,
                        [&] { port_.folder_.append(file_, bytes, port_.tears_); });
  }

  int truncate(std::uint64_t bytes) override {
    if (!writes_) return port_.answer(EBADF);
    if (bytes > contents().size()) return port_.refuse("grows " + name_ + " by truncate()");
    if (bytes == contents().size()) return port_.answer(0);
    return port_.change((bytes == 0 ? "empties " : "shortens ") + name_,
                        [&] { port_.folder_.shorten(file_, bytes); });
  }

  int write_back(std::uint64_t, std::uint64_t, WriteBack) override { return port_.answer(0); }

  int sync() override {
    return port_.change("syncs " + name_, [&] { port_.folder_.sync(file_); });
  }

 private:
  std::string_view contents() const { return port_.folder_.contents(file_); }

  FolderPort& port_;
  const Folder::File file_;
  const std::string name_;
  const bool writes_;
};

FolderPort::Done FolderPort::run(const std::function<void()>& job) {
  done_.emplace();
  job();
  if (handles_ > 0) refuse("keeps a file open after the job that opened it");
  Done done = *std::exchange(done_, std::nullopt);
  if (!done.stages.empty()) bytes_ = folder_.bytes();
  return done;
}

void FolderPort::add_state(StateHash& hash) const {
  hash.add(bytes_);
  hash.add(std::uint64_t{failing_ ? 1u + *failing_ : 0u} << 1 | std::uint64_t{has_failed_});
}

int FolderPort::refuse(const std::string& what) {
  if (unmodelled_.empty()) unmodelled_ = what;
  return ENOSYS;
}

int FolderPort::answer(int error, std::string_view data) {
  if (!done_) return refuse("uses its files outside a disk job");
  done_->answers.add(static_cast<std::uint64_t>(error));
  done_->answers.add(data);
  return error;
}

int FolderPort::change(std::string deed, const std::function<void()>& make) {
  if (!done_) return answer(0);
  const std::optional<bool> failing = std::exchange(failing_, std::nullopt);
  if (failing != false) make();
  if (failing) deed += *failing ? " (an error, but it is done)" : " (an error, and it is not done)";
  has_failed_ = has_failed_ || failing.has_value();
  done_->deeds.push_back(std::move(deed));
  done_->stages.push_back(folder_);
  return answer(failing ? EIO : 0);
}

std::string FolderPort::name_of(const std::string& path) {
  const std::string prefix = std::string(kPath) + "/";
  std::string name = path.starts_with(prefix) ? path.substr(prefix.size()) : "";
  if (name.find('/') != std::string::npos || name == "." || name == "..") name.clear();
  if (name.empty()) refuse("uses " + in_quotes(path) + ", which is no file in its folder");
  return name;
}

int FolderPort::open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) {
  const std::string name = name_of(path);
  if (name.empty()) return ENOSYS;
  if (!folder_.find(name)) {
    if (how == Opening::kRead || !folder_.exists()) return answer(ENOENT);
    const int error = change("creates " + in_quotes(name), [&] { folder_.create(name); });
    if (error != 0) return error;
  }
  auto handle =
      std::make_unique<Handle>(*this, *folder_.find(name), in_quotes(name), how != Opening::kRead);
  if (how == Opening::kEmpty || how == Opening::kPatient) {
    if (const int error = handle->truncate(0)) return error;
  }
  *file = std::move(handle);
  return answer(0);
}

int FolderPort::lock(const std::string& path, std::unique_ptr<HeldLock>*) {
  return refuse("locks " + in_quotes(path));
}

bool FolderPort::exists(const std::string& path) {
  const bool found = path == kParent ||
                     (path == kPath ? folder_.exists() : folder_.find(name_of(path)).has_value());
  return answer(found ? 0 : ENOENT) == 0;
}

int FolderPort::size(const std::string& path, std::uint64_t* bytes) {
  const auto file = folder_.find(name_of(path));
  if (!file) return answer(ENOENT);
  *bytes = folder_.contents(*file).size();
  return answer(0, std::to_string(*bytes));
}

int FolderPort::remove(const std::string& path) {
  const std::string name = name_of(path);
  if (!folder_.find(name)) return answer(ENOENT);
  return change("removes " + in_quotes(name), [&] { folder_.remove(name); });
}

int FolderPort::rename(const std::string& from, const std::string& to) {
  const std::string old_name = name_of(from);
  const std::string new_name = name_of(to);
  if (!folder_.find(old_name) || new_name.empty()) return answer(ENOENT);
  return change("renames " + in_quotes(old_name) + " to " + in_quotes(new_name),
                [&] { folder_.rename(old_name, new_name); });
}

int FolderPort::make_directory(const std::string& path) {
  if (path != kPath) return refuse("makes the folder " + in_quotes(path));
  if (folder_.exists()) return answer(EEXIST);
  return change("makes its folder", [&] { folder_.make(); });
}

int FolderPort::remove_directory(const std::string& path) {
  return refuse("removes the folder " + in_quotes(path));
}

int FolderPort::list(const std::string& path, std::vector<std::string>* names) {
  if (path != kPath) return refuse("lists the folder " + in_quotes(path));
  if (!folder_.exists()) return answer(ENOENT);
  names->clear();
  std::string all;
  for (const auto& [name, file] : folder_.names()) {
    names->push_back(name);
    all += name + "/";
  }
  return answer(0, all);
}

int FolderPort::sync_directory(const std::string& path) {
  if (path == kParent) return change("syncs its parent", [&] { folder_.sync_parent(); });
  if (path != kPath) return refuse("syncs the folder " + in_quotes(path));
  if (!folder_.exists()) return answer(ENOENT);
  return change("syncs the folder", [&] { folder_.sync_names(); });
}

void FolderPort::schedule(void (*)(void*), void*) {
  refuse("calls Files::schedule()");
}

void FolderPort::pause(Duration) {
  refuse("calls Files::pause()");
}

}  // namespace holdfast::testing::checker
