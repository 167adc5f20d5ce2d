#include "real/cli/apply/authority_change.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "real/cli/apply/plan.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"

namespace holdfast::tools {
namespace {

constexpr std::array kAuthorityKinds{"members", "clients"};

std::filesystem::path key_file_of(const ClusterFolder& folder, const std::string& kind) {
  return folder.authority_file(kind).replace_extension(".key");
}

// The certificate comes last, because its file says that the authority exists.
SetupResult<void> write_authority(const ClusterFolder& folder,
                                  const std::string& kind,
                                  const Authority& authority) {
  const auto own = authority.own();
  if (!own) return bad_usage(own.error());
  return replace_files({{key_file_of(folder, kind), own->key, true},
                        {folder.authority_file(kind), own->certificate}});
}

// The old and the new authority of one kind.
struct AuthorityPair {
  std::string kind;
  Authority old;
  Authority next;

  // Edits the texts of one holder for `stage`.  Texts that have been edited stay as they are.
  SetupResult<void> edit(const Holder& holder, Pending::Stage stage, PemTexts& texts) const {
    using enum Pending::Stage;
    const auto own = next.own();
    if (!own) return bad_usage(own.error());
    for (auto& [key, text] : texts) {
      if (!key.ends_with("authority")) continue;
      if (stage == kTrustBoth && old.is_in(text) && !next.is_in(text))
        text += (text.ends_with('\n') ? "" : "\n") + own->certificate;
      if (stage == kDropOld && next.is_in(old.removed_from(text))) text = old.removed_from(text);
    }
    // A certificate of a third authority is the operator's own.
    if (holder.kind() != kind || stage != (holder.is_machine() ? kSignMachines : kSignClients) ||
        !old.has_signed(texts["certificate"]))
      return {};
    const auto adopted = next.adopt(texts["certificate"]);
    if (!adopted) return bad_usage(holder.name + ": " + adopted.error());
    texts["certificate"] = *adopted;
    return {};
  }

  // Signs each certificate on trial, and verifies the result as a machine would.
  std::string why_unfit(const ClusterFolder& folder) const {
    const auto own = next.own();
    if (!own) return own.error();
    if (next.has_name_of(old) && !old.is_in(own->certificate))
      return "it has the name of the old one";
    for (const Holder& holder : folder.holders) {
      const std::string text = pem_texts_of(holder.config)["certificate"];
      if (holder.kind() != kind || !old.has_signed(text)) continue;
      const auto trial = next.adopt(text);
      if (!trial) return trial.error();
      const std::string why = why_refused(*trial, own->certificate, holder.bearer());
      if (!why.empty()) return "its certificate for " + holder.name + " is refused: " + why;
    }
    return "";
  }
};

// Makes the new authority, unless the operator has put one into the folder.
SetupResult<AuthorityPair> authorities_of(const ClusterFolder& folder, const std::string& kind) {
  const std::string next_kind = kind + ClusterFolder::kNew;
  const auto old = folder.authority(kind);
  if (!old) return tl::unexpected(old.error());
  if (std::error_code ignored;
      folder.pending.authority == Pending::Stage::kNone &&
      !std::filesystem::exists(folder.authority_file(next_kind), ignored)) {
    // A new authority needs another name than the old one, so its name has the time.
    const auto made = Authority::create(fmt::format("{:.40} {} {:%Y%m%d%H%M%S}",
                                                    folder.model().config.cluster_name,
                                                    kind,
                                                    fmt::gmtime(std::time(nullptr))));
    if (!made) return bad_usage(made.error());
    if (auto done = write_authority(folder, next_kind, *made); !done)
      return tl::unexpected(done.error());
  }
  const auto next = folder.authority(next_kind);
  if (!next) return tl::unexpected(next.error());
  AuthorityPair pair{kind, *old, *next};
  const std::string why = pair.why_unfit(folder);
  if (why.empty()) return pair;
  return bad_usage(fmt::format(
      "{} is no fit authority: {}; no file of a machine or client was changed; replace it and its "
      "key, or delete both",
      folder.authority_file(next_kind).string(),
      why));
}

class AuthorityChange {
 public:
  AuthorityChange(ClusterFolder& folder, ApplyOptions options)
      : folder_(folder),
        options_(std::move(options)) {
    options_.is_quiet = true;
  }

  SetupResult<void> run() {
    using enum Pending::Stage;
    const Pending::Stage first = folder_.pending.authority;
    if (first == kPutInForce) return put_in_force();
    say("Checking the machines.");
    auto done = check_machines(Demand::kAnswer);
    // Other work in the folder is done along the way, so its plan comes before the question.
    ApplyOptions preview = options_;
    preview.dry_run = true;
    if (done && !options_.yes) done = apply_folder(folder_.path, preview);
    if (done) done = check_quorum();
    if (done) done = ask_operator(question(first), options_);
    options_.yes = true;
    if (done) done = apply();
    if (!done) return done;
    for (const char* const kind : kAuthorityKinds) {
      auto pair = authorities_of(folder_, kind);
      if (!pair) return tl::unexpected(pair.error());
      pairs_.push_back(std::move(*pair));
    }
    if (first < kAwaitClients) {
      if (first <= kTrustBoth)
        done = pass(kTrustBoth, "All machines trust the old and the new authorities.");
      if (done) done = pass(kSignClients, "The clients' files have new certificates.");
      return done.and_then([this] { return stop_for_clients(); });
    }
    if (first <= kSignMachines) done = pass(kSignMachines, "All machines have new certificates.");
    if (done) done = pass(kDropOld, "All machines trust only the new authorities.");
    return done.and_then([this] { return put_in_force(); });
  }

 private:
  enum class Demand : std::uint8_t { kAnswer, kUseOfFiles };

  static const char* question(Pending::Stage stage) {
    return stage < Pending::Stage::kAwaitClients
               ? "this changes both authorities, and every client will need a new file"
               : "this shuts out every client that still uses its old file";
  }

  SetupResult<void> reopen() {
    return ClusterFolder::open(folder_.path, folder_.patience).map([this](ClusterFolder opened) {
      folder_ = std::move(opened);
    });
  }

  SetupResult<void> apply() {
    return apply_folder(folder_.path, options_)
        .and_then([this] { return reopen(); })
        .and_then([this] { return check_machines(Demand::kUseOfFiles); });
  }

  SetupResult<void> check_machines(Demand demand) const {
    for (const Holder& holder : folder_.holders) {
      if (!holder.is_machine() || !options_.includes(holder.name)) continue;
      const auto branch = folder_.inspect(holder);
      if (!is_wanted(folder_, holder, branch) || (branch && demand == Demand::kAnswer)) continue;
      const std::string why = why_not_in_use(holder, branch);
      if (why.empty()) continue;
      return refusal(
          fmt::format("{0} holds the change up, because {1}; run `holdfast apply {2}`, or add "
                      "--skip {0} to cut "
                      "it off until then",
                      holder.name,
                      why,
                      for_shell(folder_.path)));
    }
    return {};
  }

  // The change cuts off each member that it leaves out.  If it skips all, it only edits the folder.
  SetupResult<void> check_quorum() const {
    const auto is_worked_on = [this](const Holder& one) {
      return one.is_machine() && options_.includes(one.name);
    };
    if (std::ranges::none_of(folder_.holders, is_worked_on)) return {};
    if (!folder_.pending.joining.empty()) {
      return refusal(fmt::format("{} has not joined yet; first run `holdfast apply {}`",
                                 folder_.pending.joining.begin()->first,
                                 for_shell(folder_.path)));
    }
    const auto included = std::ranges::count_if(folder_.holders, [this](const Holder& one) {
      return one.listed_as != NodeId{} && options_.includes(one.name);
    });
    if (2 * included > std::ssize(folder_.members())) return {};
    return refusal("the change needs a majority of the members; bring them back, and skip fewer");
  }

  SetupResult<void> enter(Pending::Stage stage) {
    folder_.pending.authority = stage;
    return folder_.save();
  }

  // Edits the files for `stage`, and brings them to the machines.
  SetupResult<void> pass(Pending::Stage stage, const char* result) {
    SetupResult<void> done = enter(stage);
    for (const Holder& holder : folder_.holders) {
      if (!holder.config.tls || folder_.is_revoked(holder)) continue;
      PemTexts texts = pem_texts_of(holder.config);
      for (const AuthorityPair& pair : pairs_)
        if (done) done = pair.edit(holder, stage, texts);
      if (done) done = folder_.write_pems(holder, texts);
    }
    return done.and_then([this] { return apply(); }).map([&] { say(result); });
  }

  // The stage is written last, so that the next command cannot go on before this has been shown.
  SetupResult<void> stop_for_clients() {
    say("Give each client its new file, and restart it. The old files still work.");
    for (const Holder& holder : folder_.holders) {
      if (holder.is_machine() || !holder.config.tls || folder_.is_revoked(holder)) continue;
      const bool is_one_file = holder.config.tls->pems.key.is_inside();
      say("  " + (is_one_file ? holder.config.file : (folder_.path / holder.name).string()));
    }
    say("Next: holdfast renew-certificates " + for_shell(folder_.path) + " --change-authority");
    return enter(Pending::Stage::kAwaitClients);
  }

  SetupResult<void> put_in_force() {
    SetupResult<void> done = enter(Pending::Stage::kPutInForce);
    for (const std::string kind : kAuthorityKinds) {
      const std::string next = kind + ClusterFolder::kNew;
      if (std::error_code ignored;
          done && std::filesystem::exists(folder_.authority_file(next), ignored)) {
        done = folder_.authority(next).and_then(
            [&](const Authority& authority) { return write_authority(folder_, kind, authority); });
      }
      if (done) done = remove_files({folder_.authority_file(next), key_file_of(folder_, next)});
    }
    return done.and_then([this] { return enter(Pending::Stage::kNone); }).map([this] {
      say("The change is complete. If an old key may have leaked, also do this:");
      say("  give the clients their files once more, so that they stop trusting the old authority");
      say("  run `holdfast apply " + for_shell(folder_.path) +
          " --restart`, which ends old connections");
    });
  }

  ClusterFolder& folder_;
  ApplyOptions options_;
  std::vector<AuthorityPair> pairs_;
};

}  // namespace

SetupResult<void> change_authorities(ClusterFolder& folder, const ApplyOptions& options) {
  if (!folder.model().config.tls)
    return bad_usage("these files have no [tls], so they have no authority");
  return check_machine_names(folder, options).and_then([&] {
    return AuthorityChange(folder, options).run();
  });
}

}  // namespace holdfast::tools
