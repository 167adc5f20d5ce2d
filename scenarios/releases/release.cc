#include "scenarios/releases/release.h"

#include <utility>

#include <dlfcn.h>

#include "protocol/link/hello.h"
#include "protocol/model/events.h"
#include "protocol/replica/options.h"

#include "scenarios/cluster/application.h"
#include "scenarios/cluster/machines/machines.h"
#include "scenarios/plan/cluster_options.h"
#include "scenarios/releases/plugged_ports.h"

namespace holdfast::scenarios {
namespace {

class PluggedFile final : public plug::File {
 public:
  explicit PluggedFile(std::unique_ptr<OpenFile> file) : file_(std::move(file)) {}

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const override {
    return file_->read(at, bytes, to, got);
  }

  int write(std::uint64_t at, std::string_view bytes) override { return file_->write(at, bytes); }

  int truncate(std::uint64_t bytes) override { return file_->truncate(bytes); }

  int write_back(std::uint64_t from, std::uint64_t to, plug::WriteBack how) override {
    return file_->write_back(from, to, static_cast<WriteBack>(how));
  }

  int sync() override { return file_->sync(); }

 private:
  const std::unique_ptr<OpenFile> file_;
};

class PluggedFiles final : public plug::Files {
 public:
  explicit PluggedFiles(holdfast::Files& files) : files_(files) {}

  int open(const std::string& path, plug::Opening how, std::unique_ptr<plug::File>* file) override {
    std::unique_ptr<OpenFile> opened;
    const int error = files_.open(path, static_cast<Opening>(how), &opened);
    if (error == 0) *file = std::make_unique<PluggedFile>(std::move(opened));
    return error;
  }

  int lock(const std::string& path, std::shared_ptr<void>* held) override {
    std::unique_ptr<HeldLock> own;
    const int error = files_.lock(path, &own);
    *held = std::move(own);
    return error;
  }

  bool exists(const std::string& path) override { return files_.exists(path); }

  int size(const std::string& path, std::uint64_t* bytes) override {
    return files_.size(path, bytes);
  }

  int remove(const std::string& path) override { return files_.remove(path); }

  int rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }

  int make_directory(const std::string& path) override { return files_.make_directory(path); }

  int remove_directory(const std::string& path) override { return files_.remove_directory(path); }

  int list(const std::string& path, std::vector<std::string>* names) override {
    return files_.list(path, names);
  }

  int sync_directory(const std::string& path) override { return files_.sync_directory(path); }

  void schedule(void (*work)(void*), void* argument) override { files_.schedule(work, argument); }

  void pause(std::int64_t time) override { files_.pause(Duration::nanoseconds(time)); }

 private:
  holdfast::Files& files_;
};

class PluggedNotebook final : public plug::Notebook {
 public:
  explicit PluggedNotebook(scenarios::Notebook& notebook) : notebook_(notebook) {}

  std::uint64_t last_operation() const override { return notebook_.ids().last(); }

  void used_operations(std::uint64_t last) override {
    while (notebook_.ids().last() < last)
      notebook_.ids().next();
  }

  std::optional<std::uint64_t> last_acknowledged() const override {
    const std::optional<Position> position = notebook_.last_acknowledged();
    return position ? std::optional(position->value) : std::nullopt;
  }

  void acknowledged(std::uint64_t position) override { notebook_.acknowledged(Position{position}); }

  std::optional<Attempt> pick(std::uint64_t draw) const override {
    const auto own = notebook_.pick(draw);
    if (!own) return std::nullopt;
    return Attempt{
        own->key.client, own->key.sequence, own->bytes, static_cast<std::uint8_t>(own->outcome)};
  }

  void note(const Attempt& attempt) override {
    notebook_.note({.client = attempt.client, .sequence = attempt.sequence},
                   attempt.bytes,
                   static_cast<Outcome>(attempt.outcome));
  }

 private:
  scenarios::Notebook& notebook_;
};

plug::Settings settings_of(const EarlierRelease::MachineContext& seat) {
  const NodeOptions options = member_options(seat.cluster, seat.members, seat.id);
  plug::Settings settings{.cluster = options.cluster,
                          .log = options.log,
                          .self = options.self.value,
                          .address = options.address,
                          .contacts = options.contacts,
                          .directory = Machines::kLogDirectory};
  for (const NodeId id : options.membership.founders().members)
    settings.members.push_back(id.value);
  for (const NodeId id : options.preference)
    settings.preference.push_back(id.value);
  settings.numbers = {
      {"auto_initialise", static_cast<std::int64_t>(options.auto_initialise)},
      {"elections", static_cast<std::int64_t>(options.elections)},
      {"comparisons", static_cast<std::int64_t>(options.comparisons)},
      {"newcomer", options.newcomer ? 1 : 0},
      {"life", static_cast<std::int64_t>(seat.life)},
      {"first_position", static_cast<std::int64_t>(seat.cluster.first_position)},
      {"first_format", seat.cluster.first_format_of(seat.id)},
      {"run_bytes", seat.cluster.run_bytes},
      {"summary_bytes", seat.cluster.summary_bytes},
      {"write_buffer_bytes", seat.cluster.write_buffer_bytes},
      {"compact_after_erased", seat.cluster.compact_after_erased},
      {"compact_after_bytes", seat.cluster.compact_after_bytes},
      {"log_zeros", static_cast<std::int64_t>(seat.log_zeros)},
      {"clients.entry_bytes_max", static_cast<std::int64_t>(seat.application.entry_bytes_max)},
      {"clients.patience", seat.application.patience.ns()},
      {"clients.gives_times", seat.application.gives_times ? 1 : 0},
      {"clients.careless", seat.application.careless ? 1 : 0}};
  for (const NodeOptions::Setting& setting : NodeOptions::settings())
    settings.numbers.emplace(setting.name, setting.value_in(options));
  return settings;
}

class PluggedMember final : public EarlierMember {
 public:
  PluggedMember(const Release& release,
                const EarlierRelease::MachineContext& seat,
                const Ports& ports,
                std::function<void()> stopped)
      : release_(release),
        tracer_(ports.tracer),
        ports_(ports),
        notebook_(seat.notebook),
        member_(
            release.core().boot(settings_of(seat),
                                {.ports = ports_,
                                 .files = std::make_shared<PluggedFiles>(seat.files),
                                 .notebook = notebook_,
                                 .stopped = std::move(stopped),
                                 .is_newcomer = [&application = seat.application](std::uint8_t id) {
                                   return application.is_newcomer(NodeId{id});
                                 }})) {}

  void start() override {
    member_->start();
    tracer_.record(EventKind::kNoted, {kNoPosition}, "runs release " + release_.version());
  }

  void on_frame(const Frame& frame) override { member_->on_frame(frame); }

  void on_alarm() override { member_->on_alarm(); }

  void on_disconnect(NodeId member) override { member_->on_disconnect(member.value); }

  NodeStatus standing() const override {
    const plug::Standing own = member_->standing();
    const NodeId coordinator{own.coordinator};
    return {.ready = own.ready,
            .votes = own.votes,
            .coordinates = own.coordinates,
            .is_newcomer = own.is_newcomer,
            .coordinator = coordinator == NodeId{} ? std::nullopt : std::optional(coordinator),
            .list_format = own.list_format,
            .stored_format = own.stored_format};
  }

  std::uint64_t unreadable_frames() const override { return member_->unreadable_frames(); }

  void finish_upgrade(std::uint32_t format) override { member_->finish_upgrade(format); }

  void set_short_of_space(bool is_short) override { member_->set_short_of_space(is_short); }

  void perform(const Operation& operation) override {
    plug::Operation plugged{.kind = static_cast<std::uint8_t>(operation.kind),
                            .arg = operation.arg};
    for_each_node(operation.members, [&](NodeId id) { plugged.members.push_back(id.value); });
    member_->perform(plugged);
  }

  void catch_up_then(std::function<void()> done) override {
    member_->catch_up_then(std::move(done));
  }

  void persist_until_appended(std::function<void()> done) override {
    member_->persist_until_appended(std::move(done));
  }

 private:
  const Release& release_;
  Tracer& tracer_;
  PluggedPorts ports_;
  PluggedNotebook notebook_;
  const std::unique_ptr<plug::Member> member_;
};

}  // namespace

tl::expected<std::unique_ptr<Release>, std::string> Release::load(std::string version,
                                                                  const std::string& plug_in) {
  void* const library = dlopen(plug_in.c_str(), RTLD_NOW | RTLD_LOCAL);
  void* const entry = library == nullptr ? nullptr : dlsym(library, plug::kEntry);
  if (entry == nullptr) return tl::unexpected(std::string(dlerror()));
  std::unique_ptr<Release> release(new Release);
  release->version_ = std::move(version);
  release->core_.reset(reinterpret_cast<plug::Entry>(entry)());
  if (release->wire_version() < protocol_link::kWireVersionMin) {
    return tl::unexpected("its newest wire version is " + std::to_string(release->wire_version()) +
                          ", which today's members refuse");
  }
  return release;
}

void Release::initialise(const MachineContext& seat) const {
  core_->initialise(settings_of(seat), std::make_shared<PluggedFiles>(seat.files));
}

std::unique_ptr<EarlierMember> Release::boot(const MachineContext& seat,
                                             const Ports& ports,
                                             std::function<void()> stopped) const {
  return std::make_unique<PluggedMember>(*this, seat, ports, std::move(stopped));
}

}  // namespace holdfast::scenarios
