#pragma once

// The interface between the current code and a plug-in (a shared library) that contains an earlier
// release of holdfast, for tests that mix the two.  Both sides define types with the same names,
// such as holdfast::Node, so this header uses the types of neither: only numbers and bytes cross
// it.  Both sides are compiled in the same build, so the interface may change freely.
//
// A function without a comment behaves like the function of the same name in protocol/env,
// scenarios/cluster/rollout.h or sim/explore/node_factory.h.  Times are passed as nanoseconds, and
// enumerations as their numeric values.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::plug {

using Bytes = std::shared_ptr<const std::string>;

class Ports {
 public:
  virtual ~Ports() = default;

  virtual std::int64_t now() const = 0;
  virtual void set_alarm(std::int64_t at) = 0;
  virtual void send(std::uint8_t to, Bytes frame) = 0;
  virtual void submit(std::uint8_t lane, std::function<void()> job, std::function<void()> done) = 0;
  virtual std::uint64_t draw(std::uint8_t stream) = 0;
  virtual void record(std::uint16_t kind,
                      std::initializer_list<std::uint64_t> words,
                      std::string_view bytes) = 0;
};

enum class WriteBack : std::uint8_t { kBegin, kFinish };

class File {
 public:
  virtual ~File() = default;

  virtual int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const = 0;
  virtual int write(std::uint64_t at, std::string_view bytes) = 0;
  virtual int truncate(std::uint64_t bytes) = 0;
  virtual int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) = 0;
  virtual int sync() = 0;
};

enum class Opening : std::uint8_t { kRead, kEmpty, kPatient, kKeep };

class Files {
 public:
  virtual ~Files() = default;

  virtual int open(const std::string& path, Opening how, std::unique_ptr<File>* file) = 0;
  // Locks the file until `held` is released.
  virtual int lock(const std::string& path, std::shared_ptr<void>* held) = 0;
  virtual bool exists(const std::string& path) = 0;
  virtual int size(const std::string& path, std::uint64_t* bytes) = 0;
  virtual int remove(const std::string& path) = 0;
  virtual int rename(const std::string& from, const std::string& to) = 0;
  virtual int make_directory(const std::string& path) = 0;
  virtual int remove_directory(const std::string& path) = 0;
  virtual int list(const std::string& path, std::vector<std::string>* names) = 0;
  virtual int sync_directory(const std::string& path) = 0;
  virtual void schedule(void (*work)(void*), void* argument) = 0;
  virtual void pause(std::int64_t time) = 0;
};

// The record of operations that all simulated clients of a run share.  It mirrors the class
// Notebook in scenarios/cluster/application.h.
class Notebook {
 public:
  struct Attempt {
    std::uint64_t client = 0;
    std::uint64_t sequence = 0;
    Bytes bytes;
    std::uint8_t outcome = 0;
  };

  virtual ~Notebook() = default;

  virtual std::uint64_t last_operation() const = 0;
  virtual void used_operations(std::uint64_t last) = 0;
  virtual std::optional<std::uint64_t> last_acknowledged() const = 0;
  virtual void acknowledged(std::uint64_t position) = 0;
  virtual std::optional<Attempt> pick(std::uint64_t draw) const = 0;
  virtual void note(const Attempt& attempt) = 0;
};

struct Settings {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  std::uint8_t self = 0;
  // The ids in the initial member list.
  std::vector<std::uint8_t> members;
  std::vector<std::uint8_t> preference;
  std::string address;
  std::vector<std::string> contacts;
  std::string directory;
  // The current code's tuning parameters for the node, the store and the client application, by
  // name.  The earlier release reads those that it supports.
  std::map<std::string, std::int64_t> numbers;
};

class Process {
 public:
  virtual ~Process() = default;

  virtual void start() = 0;
  virtual void on_frame(const Bytes& frame) = 0;
  virtual void on_alarm() = 0;
};

struct Operation {
  std::uint8_t kind = 0;
  std::uint32_t arg = 0;
  std::vector<std::uint8_t> members;
};

// Mirrors EarlierMember::NodeStatus.
struct Standing {
  bool ready = false;
  bool votes = false;
  bool coordinates = false;
  bool is_newcomer = false;
  // 0 if this member knows of no coordinator (leader).
  std::uint8_t coordinator = 0;
  std::uint32_t list_format = 0;
  std::uint32_t stored_format = 0;
};

// The process of a member in the simulator, from one boot until it ends.
class Member : public Process {
 public:
  virtual void on_disconnect(std::uint8_t member) = 0;

  virtual Standing standing() const = 0;
  virtual std::uint64_t unreadable_frames() const = 0;

  virtual void set_short_of_space(bool is_short) = 0;
  virtual void perform(const Operation& operation) = 0;
  // Does what the release's `holdfast upgrade --finish --format` does on a coordinator.
  virtual void finish_upgrade(std::uint32_t format) = 0;
  virtual void catch_up_then(std::function<void()> done) = 0;
  virtual void persist_until_appended(std::function<void()> done) = 0;
};

using StateName = std::array<std::uint64_t, 2>;

// The process of a member in the model checker, from one boot until it ends.
class Actor : public Process {
 public:
  virtual void watch_states() = 0;
  virtual void begin_step(const StateName& input) = 0;
  virtual StateName state_name() const = 0;
  virtual bool deaf_to(const Bytes& frame, std::uint8_t losses) const = 0;
  virtual void perform(std::uint8_t kind, std::uint8_t serial) = 0;
  virtual bool hears() const = 0;
  virtual std::uint16_t asks() const = 0;
  virtual void break_disk(bool done) = 0;
  virtual bool ended() const = 0;
  virtual std::vector<std::string> survivors() const = 0;
};

class NodeFactory {
 public:
  virtual ~NodeFactory() = default;

  virtual std::string first_image(std::uint32_t node) const = 0;
  virtual std::unique_ptr<Actor> boot(std::uint32_t node,
                                      std::uint32_t life,
                                      Ports& ports,
                                      const std::string& image) const = 0;
};

// The resources that a member gets at boot.  The referenced objects outlive the member.
struct Machine {
  Ports& ports;
  // Shared, because pending disk jobs may use the files after the member is destroyed.
  std::shared_ptr<Files> files;
  Notebook& notebook;
  std::function<void()> stopped;
  // Returns true if the node with the given id, which may be any node of the cluster, is a
  // newcomer: it is running but has never been a member.
  std::function<bool(std::uint8_t)> is_newcomer;
};

class Core {
 public:
  virtual ~Core() = default;

  // These two return the newest wire version and the newest format that the release supports.
  virtual std::uint16_t wire_version() const = 0;
  virtual std::uint32_t newest_format() const = 0;

  virtual void initialise(const Settings& settings, std::shared_ptr<Files> files) = 0;
  virtual std::unique_ptr<Member> boot(const Settings& settings, Machine machine) = 0;
  // The members' log is founded in the release's newest format.
  virtual std::unique_ptr<NodeFactory> node_factory(std::uint8_t members) = 0;
};

// The name of the only function that a plug-in exports.  The caller owns the Core that it returns.
inline constexpr const char* kEntry = "holdfast_plug_core";
using Entry = Core* (*)();

}  // namespace holdfast::plug
