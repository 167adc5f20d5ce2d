#include "real/cli/directory.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <dirent.h>
#include <fcntl.h>
#include <leveldb/env.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/text/terminal_text.h"

#include "real/cli/call.h"
#include "real/cli/config.h"
#include "real/cli/new_cluster_check.h"
#include "real/config/exit_code.h"
#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/member/first_start.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"
#include "storage/files/file_env.h"
#include "storage/inspect.h"
#include "storage/inspect_report.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;
using storage::Detail;

constexpr const char* kInspectFooter =
    "Changes nothing in DIR.  Exit codes: 0 intact, 2 bad usage, 3 damaged, 4 not a log\n"
    "directory (or of an incompatible release), 5 in use, 10 it cannot be read.";

constexpr const char* kInitFooter =
    "Run it once per member, when the cluster is created.  Never run it again: start a member\n"
    "whose disk was lost with an empty directory instead (docs/operate/disasters.md).  Nothing "
    "is\n"
    "changed unless the directory is empty.  Exit codes: 0 done, 2 bad usage or configuration,\n"
    "3 damaged, 4 the directory is not empty, or belongs to another member, 5 in use, 6 the\n"
    "cluster is in use already, 7 with --running: a member does not answer, 10 the disk failed,\n"
    "11 the disk is full.";

constexpr Duration kInitPause = Duration::milliseconds(100);

struct Request {
  std::string directory;
  bool json = false;
};

storage::Finding finding_of(const StoreError& error) {
  using storage::Severity;
  if (error.kind == StoreError::Kind::kCorrupt) return {Severity::kDamaged, error.text};
  if (error.kind == StoreError::Kind::kForeign) return {Severity::kForeign, error.text};
  return {Severity::kUnreadable, error.text};
}

int inspect(const Request& request, Detail detail) {
  storage::FileEnv files(real::machine_files());
  const std::string log = log_in(request.directory);
  using Form = storage::InspectionReport::Form;
  storage::InspectionReport report(request.json ? Form::kJson : Form::kText, detail);
  const auto print = [](const std::string& text) {
    return std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  };
  storage::RecordSink sink;
  if (detail == Detail::kRecords)
    sink = [&](const auto& seen, const Action& record) { return print(report.add(seen, record)); };
  auto inspection = storage::inspect(files, log, storage::posix_lock_probe, sink);
  if (log != request.directory) {
    if (const auto sound = real::verify_identity(request.directory, inspection.metadata); !sound)
      inspection.findings.push_back(finding_of(sound.error()));
  }
  print(report.end(inspection));
  return exit_code(inspection);
}

void add_inspection(CLI::App& app,
                    const char* name,
                    const char* what,
                    Detail detail,
                    const std::function<void(int)>& done) {
  const auto request = std::make_shared<Request>();
  CLI::App* command = app.add_subcommand(name, what);
  command->add_option("DIR", request->directory, "A member's data directory, or the log/ in it")
      ->required();
  command->add_flag("--json", request->json, "Print one JSON object (docs/internals/storage.md)");
  command->footer(kInspectFooter);
  command->callback([=] { done(inspect(*request, detail)); });
}

// Returns the evidence that the cluster has been in use, or "" if no other member reports any.  In
// such a cluster, an empty data directory may mean lost data, and initialising it again would
// forget the member's promises.  Refusing to initialise a member that is really new does no harm,
// because it then recovers the log from the voting members.
std::string evidence_of_use(const real::Config& config, const real::ClientOptions& options) {
  std::string voters;
  std::size_t voting = 0;
  for (const auto& [id, status] : ask_others(config, options)) {
    if (!status || status->status != Status::kVoting) continue;
    const std::string name = "member " + std::to_string(int{id.value});
    if (status->end) return name + " already votes, and its log is not empty";
    voters += (voting++ == 0 ? "" : " and ") + name;
  }
  const std::size_t quorum = config.node.membership.founders().quorum();
  return voting >= quorum ? voters + " already vote, which is a quorum" : "";
}

// Gives a directory that root owns, and its contents, to the user and group of `owner`.  That user
// can rename things in `parent`, so this function follows no links, and changes a directory only
// after its contents.  Returns 0 or an errno value.
int give_away(int parent, const char* name, const struct stat& owner) {
  const int folder = ::openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (folder < 0) return errno;
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(folder), ::closedir);

  struct stat found {};

  if (entries == nullptr || ::fstat(folder, &found) != 0) return errno;
  if (found.st_uid != 0 || (found.st_mode & S_IWOTH) != 0) return EPERM;
  while (const dirent* const entry = ::readdir(entries.get())) {
    const std::string_view each = entry->d_name;
    if (each == "." || each == ".." || each == "lost+found") continue;
    if (each == "log") {
      if (const int code = give_away(folder, entry->d_name, owner); code != 0) return code;
    } else if (::fchownat(folder, entry->d_name, owner.st_uid, owner.st_gid, AT_SYMLINK_NOFOLLOW) !=
               0) {
      return errno;
    }
  }
  return ::fchown(folder, owner.st_uid, owner.st_gid) == 0 ? 0 : errno;
}

int init(const std::string& file) {
  const auto config = load_member_or_complain(file);
  if (!config) return static_cast<int>(ExitCode::kUsage);
  const auto client = config->client_options();
  if (!client) return complain("tls: " + client.error(), ExitCode::kUsage);
  if (const std::string proof = evidence_of_use(*config, *client); !proof.empty()) {
    return complain(proof + kInUse, ExitCode::kRefused);
  }
  const auto made = real::initialise(*config);
  if (!made && made.error().kind == StoreError::Kind::kLocked) {
    return complain(made.error().text +
                        "; or, if all members of a new cluster run already, add --running at each",
                    ExitCode::kInUse);
  }
  if (!made) return complain(made.error().text, real::exit_code_of(made.error().kind));
  give_to_owner_of_parent(config->self->data_directory);
  std::printf("initialised member %d of cluster %s in %s\n",
              int{config->self->id.value},
              real::terminal_text(config->cluster_name).c_str(),
              real::terminal_text(config->self->data_directory).c_str());
  return static_cast<int>(ExitCode::kDone);
}

// A new cluster may start only if no member has a log.  Returns an exit code unless every member
// confirms that by the time `end`.  The members check it themselves too
// (real/member/first_start.h), but this check tells the operator why the cluster would not start.
std::optional<int> refuse_first_start(const real::Config& config,
                                      real::Client& client,
                                      Instant end) {
  constexpr Duration kStatusPatience = Duration::seconds(3);
  while (true) {
    std::string silent;
    for (const real::Config::Member& member : config.members) {
      const std::string name = "member " + std::to_string(int{member.id.value});
      const auto status = client.status(member.id, kStatusPatience);
      if (!status) {
        silent += name + " does not answer (" + status.error().text + "); ";
      } else if (status->end ||
                 (status->status != Status::kEmpty && status->status != Status::kStarting)) {
        return complain(
            name +
                " has a log already, and nothing was changed; a member with an empty directory "
                "recovers by itself (docs/operate/disasters.md, A disk is lost)",
            ExitCode::kRefused);
      }
    }
    if (silent.empty()) return std::nullopt;
    if (client.dialer().now() >= end)
      return complain(silent + "start all members, and repeat the command", ExitCode::kNoAnswer);
    client.dialer().sleep_until(client.dialer().now() + kInitPause);
  }
}

int init_running(const CommonArguments& arguments) {
  const auto config = load_member_or_complain(arguments.config);
  const auto patience = patience_or_complain(arguments);
  if (!config || !patience) return static_cast<int>(ExitCode::kUsage);
  const auto options = config->client_options();
  if (!options) return complain("tls: " + options.error(), ExitCode::kUsage);
  real::Client client(*options);
  auto& clock = client.dialer();
  if (const auto code = refuse_first_start(*config, client, clock.now() + *patience)) return *code;
  if (const auto owned = real::check_owner(*config); !owned)
    return complain(owned.error().text, real::exit_code_of(owned.error().kind));
  if (const auto same = real::check_founders(*config); !same)
    return complain(same.error().text, real::exit_code_of(same.error().kind));
  const std::string unused = config->self->data_directory +
                             ": no holdfastd of this release waits for a first start there; run "
                             "the command on the member's own machine";
  if (!real::given_id(*config)) return complain(unused, ExitCode::kNoAnswer);
  const std::string permit = real::first_start_file(*config);
  const bool is_made = real::open_descriptor(permit, O_RDONLY | O_CREAT | O_EXCL).is_open();
  if (const int code = errno; !is_made && code != EEXIST)
    return complain(permit + ": cannot be created: " + real::system_text(code) +
                        "; run the command as the member's user",
                    ExitCode::kStorage);
  const Instant end = clock.now() + *patience;
  while (::access(permit.c_str(), F_OK) == 0 && clock.now() < end)
    clock.sleep_until(clock.now() + kInitPause);
  if (::unlink(permit.c_str()) == 0) return complain(unused, ExitCode::kNoAnswer);
  std::printf("member %d may found cluster %s; the log begins once every member may\n",
              int{config->self->id.value},
              real::terminal_text(config->cluster_name).c_str());
  return static_cast<int>(ExitCode::kDone);
}

}  // namespace

void give_to_owner_of_parent(const std::string& directory) {
  const std::string parent = std::filesystem::path(directory).parent_path();

  struct stat owner {};

  if (::geteuid() != 0 || ::stat(parent.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  const int code = give_away(AT_FDCWD, directory.c_str(), owner);
  const std::string user = "user " + std::to_string(owner.st_uid) + ", who owns " + parent;
  complain(code == 0 ? directory + " now belongs to " + user
                     : directory + ": cannot be given to " + user + ": " + real::system_text(code) +
                           "; give it to the user that runs the member (chown -R)",
           ExitCode::kDone);
}

std::string log_in(const std::string& directory) {
  leveldb::Env& env = *leveldb::Env::Default();
  const std::string log = directory + "/log";
  const bool is_data_directory = env.FileExists(log + "/CURRENT") ||
                                 (env.FileExists(directory + "/identity") && env.FileExists(log));
  return is_data_directory && !env.FileExists(directory + "/CURRENT") ? log : directory;
}

void add_directory_commands(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<CommonArguments>();
  CLI::App* command = app.add_subcommand("init", "Initialise the empty directory of a new member");
  command->add_option("--config", arguments->config, "The member's configuration")->required();
  CLI::Option* const running =
      command->add_flag("--running")
          ->description(
              "All members run already, with empty directories, as in Kubernetes: allow "
              "this one to found the log with the others, until its process ends");
  command->add_option("--deadline", arguments->deadline, "How long to wait for the members")
      ->capture_default_str()
      ->needs(running);
  command->footer(kInitFooter);
  command->callback(
      [=] { done(running->count() != 0 ? init_running(*arguments) : init(arguments->config)); });
  add_inspection(app, "check", "Verify every file and record", Detail::kSummary, done);
  add_inspection(app, "dump", "Verify, and print every record", Detail::kRecords, done);
}

}  // namespace holdfast::tools
