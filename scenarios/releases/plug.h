#pragma once

// All that passes between today's code and the plug-in of an earlier release.  Both have types
// called holdfast::Node, so this header knows those of neither: only numbers and bytes cross.  Both
// sides are compiled from it in one build, so it may change freely.
//
// Functions without a comment mean what their namesakes in protocol/env,
// scenarios/cluster/rollout.h and sim/explore/node_factory.h mean.  Times are nanoseconds, and
// enumerations their numbers.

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
  // For readers of a trace; no judge looks at it.
  virtual void note(std::string_view text) = 0;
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
  // Until `held` is released.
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

// What the clients of a run know together (scenarios::Notebook).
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
  // The founders.
  std::vector<std::uint8_t> members;
  std::vector<std::uint8_t> preference;
  std::string address;
  std::vector<std::string> contacts;
  std::string directory;
  // Today's tunables by their names, and those of the store and the application.  A release takes
  // the ones that it has.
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

// One life of a member in the simulator.
class Member : public Process {
 public:
  virtual void on_disconnect(std::uint8_t member) = 0;

  virtual bool is_ready() const = 0;
  virtual bool votes() const = 0;
  virtual bool coordinates() const = 0;
  // 0: it knows of none.
  virtual std::uint8_t coordinator() const = 0;
  virtual bool is_newcomer() const = 0;
  virtual bool needs_upgrade() const = 0;

  virtual void set_short_of_space(bool is_short) = 0;
  virtual void perform(const Operation& operation) = 0;
  virtual void catch_up_then(std::function<void()> done) = 0;
  virtual void persist_until_appended(std::function<void()> done) = 0;
};

using StateName = std::array<std::uint64_t, 2>;

// One life of a member in the model checker.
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

// What a member is given.  All that is borrowed outlives it.
struct Machine {
  Ports& ports;
  // The jobs of a disk may keep them beyond the member's life.
  std::shared_ptr<Files> files;
  Notebook& notebook;
  std::function<void()> stopped;
  // Of any machine of the cluster.
  std::function<bool(std::uint8_t)> is_newcomer;
};

class Core {
 public:
  virtual ~Core() = default;

  // The wire versions that it speaks, from the first to the second.
  virtual std::array<std::uint16_t, 2> wire_versions() const = 0;

  virtual void initialise(const Settings& settings, std::shared_ptr<Files> files) = 0;
  virtual std::unique_ptr<Member> boot(const Settings& settings, Machine machine) = 0;
  virtual std::unique_ptr<NodeFactory> node_factory(std::uint8_t members) = 0;
};

// The one symbol that a plug-in exports.  The caller owns the result.
inline constexpr const char* kEntry = "holdfast_plug_core";
using Entry = Core* (*)();

}  // namespace holdfast::plug
