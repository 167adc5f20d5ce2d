#include "real/record/recording.h"

#include <optional>
#include <utility>

#include <errno.h>
#include <time.h>

#include "protocol/env/check.h"

#include "protocol/client/codec.h"

#include "real/config/changed_keys.h"
#include "real/config/host_name.h"
#include "real/record/recorded_calls.h"
#include "real/record/recording_file.h"
#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

// This is the disk job that the thread is running, to which its calls of the store are added.
thread_local recording::Job* job_of_thread = nullptr;

// A store that passes each call on to the real store, and records it.  Several storage threads may
// call it.
class RecordedStore final : public ReplicaStore {
 public:
  explicit RecordedStore(std::shared_ptr<ReplicaStore> store) : store_(std::move(store)) {}

  StoreResult<Restored> open() override {
    auto restored = store_->open();
    note(recording::Call::OPEN, restored, [&](recording::Call& call) {
      call.set_given(0);
      if (restored) set_restored(call, commit_codec_, *restored);
    });
    return restored;
  }

  StoreResult<void> write(const WriteBatch& batch) override {
    auto written = store_->write(batch);
    note(recording::Call::WRITE, written, [&](recording::Call& call) {
      call.set_given(given_to_write(commit_codec_, batch));
    });
    return written;
  }

  StoreResult<std::vector<Action>> read(Position from,
                                        Position to,
                                        std::size_t bytes_max) override {
    auto actions = store_->read(from, to, bytes_max);
    note(recording::Call::READ, actions, [&](recording::Call& call) {
      call.set_given(given_to_read(from, to, bytes_max));
      if (actions) set_records(call, bulk_codec_, *actions);
    });
    return actions;
  }

  StoreResult<std::size_t> erase_below(Position bound, std::size_t records_max) override {
    auto erased = store_->erase_below(bound, records_max);
    note(recording::Call::ERASE, erased, [&](recording::Call& call) {
      call.set_given(given_to_erase(bound, records_max));
      if (erased) call.set_erased(*erased);
    });
    return erased;
  }

  // This call is recorded as if it were erase_below(), because a replay deletes records through
  // that function.  Its count of erased records is 0 if the deletion is complete, and else
  // `records_max`.
  StoreResult<bool> free_below(Position bound,
                               std::size_t records_max,
                               std::size_t bytes_max) override {
    auto is_complete = store_->free_below(bound, records_max, bytes_max);
    note(recording::Call::ERASE, is_complete, [&](recording::Call& call) {
      call.set_given(given_to_erase(bound, records_max));
      if (is_complete) call.set_erased(*is_complete ? 0 : records_max);
    });
    return is_complete;
  }

  StoreResult<Scrubbed> scrub(Position end, std::size_t bytes_max) override {
    auto scrubbed = store_->scrub(end, bytes_max);
    note(recording::Call::SCRUB, scrubbed, [&](recording::Call& call) {
      call.set_given(given_to_read({}, end, bytes_max));
      if (scrubbed) call.set_is_in_round(scrubbed->is_in_round);
      if (scrubbed && scrubbed->age) call.set_scrub_age(scrubbed->age->ns());
    });
    return scrubbed;
  }

 private:
  // Records one call.  `fill` adds the call's arguments and, unless it failed, its result.
  template <typename Result, typename Fill>
  static void note(recording::Call::Kind kind, const Result& result, const Fill& fill) {
    // A job that was submitted after the recording ended is not recorded.
    if (job_of_thread == nullptr) return;
    recording::Call& call = *job_of_thread->add_calls();
    call.set_kind(kind);
    fill(call);
    if (!result) set_error(call, result.error());
  }

  std::shared_ptr<ReplicaStore> store_;
  Codec commit_codec_;
  Codec bulk_codec_;
};

}  // namespace

// Records what passes between the protocol code (Process) and the Machine that runs it.  The
// protocol code uses this object as its clock, network and disk, and the Machine calls it in place
// of that code.
struct Recording::Impl final : public Clock,
                               public NonVoterNetwork,
                               public Network,
                               public Disk,
                               public Random,
                               public Tracer,
                               public Process {
  Impl(std::unique_ptr<RecordingWriter> to, Journal& told) : writer(std::move(to)), journal(told) {}

  std::unique_ptr<RecordingWriter> writer;
  Journal& journal;
  recording::Head head;
  std::optional<Ports> ports;
  Process* process = nullptr;
  // This collects the outputs that the protocol code produces while it handles the current input,
  // or while it is constructed.
  recording::Came came;
  Instant last;
  std::uint64_t jobs = 0;

  // Runs `body`, which handles one input of the protocol code, and records the input and the
  // outputs.  The input is written first, so that the file has it even if the process dies in
  // `body`.
  template <typename Body>
  void step(recording::Given given, const Body& body) {
    if (writer == nullptr) return body();
    const Instant now = ports->clock.now();
    given.set_after(static_cast<std::uint64_t>((now - last).ns()));
    last = now;
    write(given);
    body();
    write(came);
    came.Clear();
  }

  // A failed write ends the recording, because a recording with a gap could not be replayed.
  void write(const google::protobuf::MessageLite& message) {
    if (writer == nullptr || writer->add(message)) return;
    journal.say(
        Level::kError,
        "recording_ended",
        {{"why", system_text(errno)}, {"next", "the recording up to this point can be replayed"}});
    writer = nullptr;
  }

  Instant now() const override { return ports->clock.now(); }

  void set_alarm(Instant at) override {
    if (writer) came.set_wake_at(at.ns());
    ports->clock.set_alarm(at);
  }

  void send(NodeId to, Frame frame) override {
    if (writer) came.add_sent(digest_of_send(to, frame));
    ports->network.send(to, std::move(frame));
  }

  void send_labelled(NodeId to, Frame frame, FrameLabel label) override {
    if (writer) came.add_sent(digest_of_send(to, frame));
    ports->network.send_labelled(to, std::move(frame), label);
  }

  void note_kind(std::uint8_t kind) override { ports->network.note_kind(kind); }

  LinkView view_of(NodeId member) override { return noted(ports->network.view_of(member)); }

  LinkView line_view(ConnectionId line) override { return noted(ports->lines->line_view(line)); }

  LinkView noted(const LinkView& view) {
    if (!writer) return view;
    recording::Link& link = *came.add_links();
    if (view.is_down) link.set_is_down(true);
    if (view.is_paced) link.set_is_paced(true);
    if (view.is_sending) link.set_is_sending(true);
    link.set_round_trip(view.round_trip.ns());
    link.set_window_bytes(view.window_bytes);
    link.set_queued_for(view.queued_for.ns());
    link.set_sent_ago(view.sent_ago.ns());
    link.set_received_bytes(view.received_bytes);
    link.set_expected_bytes(view.expected_bytes);
    link.set_received_ago(view.received_ago.ns());
    return view;
  }

  void call(ConnectionId line, const std::string& address) override {
    if (writer)
      came.add_lines(digest_of_connection_action(ConnectionAction::kCalled, line, address));
    ports->lines->call(line, address);
  }

  void send(ConnectionId line, Frame frame) override {
    if (writer) came.add_lines(digest_of_connection_action(ConnectionAction::kSaid, line, *frame));
    ports->lines->send(line, std::move(frame));
  }

  void hang_up(ConnectionId line) override {
    if (writer) came.add_lines(digest_of_connection_action(ConnectionAction::kHungUp, line, ""));
    ports->lines->hang_up(line);
  }

  Lane freeing_lane() const override { return Lane::kFree; }

  void submit(Lane lane, Job job, Done done) override {
    if (!writer) return ports->disk.submit(lane, std::move(job), std::move(done));
    came.add_submitted(static_cast<std::uint32_t>(lane));
    const auto calls = std::make_shared<recording::Job>();
    calls->set_number(jobs++);
    ports->disk.submit(
        lane,
        [calls, job = std::move(job)] {
          job_of_thread = calls.get();
          job();
          job_of_thread = nullptr;
        },
        [this, calls, done = std::move(done)] {
          recording::Given given;
          given.mutable_job()->Swap(calls.get());
          step(std::move(given), done);
        });
  }

  std::uint64_t draw(RandomStream stream) override {
    const std::uint64_t value = ports->random.draw(stream);
    if (!writer) return value;
    recording::Draw& draw = *came.add_draws();
    draw.set_stream(static_cast<std::uint32_t>(stream));
    draw.set_value(value);
    return value;
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    if (writer) came.add_events(digest_of_event(kind, words, bytes));
    ports->tracer.record(kind, words, bytes);
  }

  void reach(Point point) override { ports->tracer.reach(point); }

  void start() override {
    recording::Given given;
    given.set_start(true);
    step(std::move(given), [this] { process->start(); });
  }

  void on_frame(const Frame& frame) override {
    recording::Given given;
    given.set_frame(*frame);
    step(std::move(given), [&] { process->on_frame(frame); });
  }

  void on_alarm() override {
    recording::Given given;
    given.set_alarm(true);
    step(std::move(given), [this] { process->on_alarm(); });
  }

  void on_disconnect(NodeId member) override {
    recording::Given given;
    given.set_disconnected(member.value);
    step(std::move(given), [&] { process->on_disconnect(member); });
  }

  void on_line(ConnectionId line, const Frame& frame) override {
    recording::Given given;
    given.mutable_line()->set_number(line.value);
    given.mutable_line()->set_frame(*frame);
    step(std::move(given), [&] { process->on_line(line, frame); });
  }

  void on_line_end(ConnectionId line, std::string_view why) override {
    recording::Given given;
    given.mutable_line()->set_number(line.value);
    given.mutable_line()->set_ended(std::string(why));
    step(std::move(given), [&] { process->on_line_end(line, why); });
  }
};

tl::expected<std::unique_ptr<Recording>, std::string> Recording::create(const std::string& file,
                                                                        const Build& build,
                                                                        const Config& config,
                                                                        Journal& journal) {
  auto writer = RecordingWriter::create(file);
  if (!writer) return tl::unexpected(writer.error());
  auto impl = std::make_unique<Impl>(std::move(*writer), journal);
  impl->head.set_version(build.version);
  impl->head.set_core(build.core);
  // The host name is expanded now, because the recording may be replayed on another machine.
  impl->head.set_config(with_host_name(without_pem_texts(config.text)));
  impl->head.set_config_file(config.file);
  impl->head.set_started(static_cast<std::uint64_t>(::time(nullptr)));
  if (config.node.auto_initialise == AutoInitialise::kOn) impl->head.set_first_start(true);
  if (config.node.newcomer) impl->head.set_member(config.self->id.value);
  for (const NodeId id : config.node.membership.founders().members)
    impl->head.add_founder(id.value);
  if (const auto& previous = config.node.previous_boot) {
    recording::PreviousBoot& out = *impl->head.mutable_previous_boot();
    out.set_incarnation(previous->mark.life.value);
    out.set_boot(previous->mark.boot.value);
    out.set_count(previous->mark.count);
    out.set_promised(previous->watermark.promised.value);
    out.set_end(previous->watermark.end.value);
  }
  return std::unique_ptr<Recording>(new Recording(std::move(impl)));
}

Recording::Recording(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Recording::~Recording() = default;

Ports Recording::wrap(Ports ports) {
  impl_->ports.emplace(ports);
  impl_->last = ports.clock.now();
  impl_->head.set_born(impl_->last.ns());
  impl_->write(impl_->head);
  return {*impl_, *impl_, *impl_, *impl_, *impl_, impl_.get()};
}

std::shared_ptr<ReplicaStore> Recording::wrap(std::shared_ptr<ReplicaStore> store) {
  return std::make_shared<RecordedStore>(std::move(store));
}

Process& Recording::wrap(Process& process) {
  impl_->process = &process;
  return *impl_;
}

void Recording::requests(std::vector<StartingRequest>& asked,
                         std::optional<std::uint64_t> wanted_bytes,
                         const std::function<void()>& body) {
  if (impl_->writer == nullptr) return body();
  recording::Given given;
  for (StartingRequest& one : asked) {
    recording::Asked& each = *given.mutable_requests()->add_asked();
    each.set_request(encode(one.request));
    each.set_deadline(one.deadline.ns());
    each.set_wall_ms(one.wall_ms);
    if (one.is_time_unsure) each.set_is_time_unsure(true);
    one.reply = [impl = impl_.get(), reply = std::move(one.reply)](Response response) {
      if (impl->writer) impl->came.add_answered(digest_of_answer(response));
      reply(std::move(response));
    };
  }
  if (wanted_bytes) given.mutable_requests()->set_wanted_bytes(*wanted_bytes);
  impl_->step(std::move(given), body);
}

void Recording::space(bool is_short, const std::function<void()>& body) {
  recording::Given given;
  given.set_short_of_space(is_short);
  impl_->step(std::move(given), body);
}

void Recording::other(const std::function<void()>& body) {
  recording::Given given;
  given.set_other(true);
  impl_->step(std::move(given), body);
}

}  // namespace holdfast::real
