// A store that writes only through shared mappings, and keeps them.

#include <fstream>
#include <stdexcept>

#include <fcntl.h>
#include <holdfast/testing/program.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

using namespace holdfast::testing;

class MappedStore final : public DurableStore {
 public:
  explicit MappedStore(bool syncs) : syncs_(syncs) {}

  void put(const std::string& key, const std::string& value) override {
    ::unlink("new");
    const int file = ::open("new", O_RDWR | O_CREAT, 0644);
    require(::ftruncate(file, std::ssize(value)) == 0 && ::fsync(file) == 0);
    void* const bytes = ::mmap(nullptr, value.size(), PROT_WRITE, MAP_SHARED, file, 0);
    value.copy(static_cast<char*>(bytes), value.size());
    require(!syncs_ || ::msync(bytes, value.size(), MS_SYNC) == 0);
    require(::close(file) == 0 && ::rename("new", key.c_str()) == 0 && ::fsync(root_) == 0);
  }

  std::string get(const std::string& key) override {
    std::string value;
    std::getline(std::ifstream(key), value);
    return value;
  }

 private:
  static void require(bool has_worked) {
    if (!has_worked) throw std::runtime_error("a call has failed");
  }

  const bool syncs_;
  const int root_ = ::open("/", O_RDONLY);
};

Program test(const std::string& name, bool syncs) {
  Program program =
      durability_test(name, [=](ProgramContext&) { return std::make_unique<MappedStore>(syncs); });
  program.without = disk_errors();
  return program;
}

}  // namespace

int main(int argc, char** argv) {
  using enum holdfast::sim::FaultKind;
  Program killed = test("only_killed", false);
  killed.without.insert(
      killed.without.end(),
      {kCrashLost, kCrashPrefix, kCrashTorn, kCrashInWrite, kCrashSectors, kCrashStretched});
  return program_main(argc, argv, {test("synced", true), test("unsynced", false), killed});
}
