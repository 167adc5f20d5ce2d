#include "real/cli/setup/authority_change.h"

#include <array>
#include <ctime>
#include <map>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "real/cli/setup/names.h"
#include "real/wire/certificates.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::array kKinds{"members", "clients"};

std::string command_of(const ClusterFolder& folder, int round) {
  return fmt::format(
      "holdfast renew-certificates {} --change-authority {}", for_shell(folder.path), round);
}

tl::unexpected<SetupError> lacks_round(const ClusterFolder& folder,
                                       const std::string& why,
                                       int round) {
  return tl::unexpected(
      SetupError{fmt::format("{}, so nothing was changed; run `{}` and its steps first",
                             why,
                             command_of(folder, round)),
                 real::ExitCode::kRefused});
}

// The texts of the files that a round changes.
class Edits {
 public:
  SetupResult<std::string*> text_of(const fs::path& path) {
    if (const auto known = texts_.find(path); known != texts_.end()) return &known->second;
    return read_setup_file(path).map(
        [&](std::string text) { return &(texts_[path] = std::move(text)); });
  }

  std::vector<File> files() const {
    std::vector<File> all;
    all.reserve(texts_.size());
    for (const auto& [path, text] : texts_)
      all.push_back({path, text});
    return all;
  }

 private:
  std::map<fs::path, std::string> texts_;
};

// The change of one of the two authorities.
struct Change {
  const ClusterFolder& folder;
  std::string kind;
  Authority old;
  Authority next;

  // Calls `edit` with the text of each file of authorities.
  template <typename Edit>
  SetupResult<void> edit_bundles(Edits& edits, const Edit& edit) const {
    for (const Holder& holder : folder.holders) {
      const auto& tls = holder.config.tls;
      if (!tls) continue;
      for (const std::string& path :
           {tls->pems.authority.path(), tls->pems.client_authority.path()}) {
        const auto text = edits.text_of(path);
        if (!text) return tl::unexpected(text.error());
        if (auto edited = edit(path, **text); !edited) return edited;
      }
    }
    return {};
  }

  bool signs_for(const Holder& holder) const {
    return holder.config.tls && holder.is_machine() == (kind == "members") &&
           !folder.is_revoked(holder);
  }

  // Signs each certificate on trial, and verifies the result as a machine would.
  SetupResult<void> check_next() const {
    const auto own = next.own();
    if (!own) return bad_usage(own.error());
    const auto unfit = [this](const std::string& why) {
      return bad_usage(fmt::format(
          "{} is no fit authority: {}; no file of a machine or client was changed; replace it and "
          "its key, or delete both",
          folder.authority_file(kind + ClusterFolder::kNew).string(),
          why));
    };
    if (next.has_name_of(old) && !old.is_in(own->certificate))
      return unfit("it has the name of the old one");
    for (const Holder& holder : folder.holders) {
      if (!signs_for(holder)) continue;
      const std::string text = holder.config.tls->pems.certificate.read().value_or("");
      if (!old.has_signed(text) && !next.has_signed(text)) continue;
      const auto trial = next.adopt(text);
      if (!trial) return unfit(trial.error());
      const std::string why = why_refused(*trial, own->certificate, holder.bearer());
      if (!why.empty()) return unfit("its certificate for " + holder.name + " is refused: " + why);
    }
    return {};
  }

  SetupResult<void> trust_both(Edits& edits) const {
    const auto own = next.own();
    if (!own) return bad_usage(own.error());
    return edit_bundles(edits, [&](const std::string&, std::string& text) {
      if (old.is_in(text) && !next.is_in(text))
        text += (text.ends_with('\n') ? "" : "\n") + own->certificate;
      return SetupResult<void>();
    });
  }

  SetupResult<void> sign_all(Edits& edits) const {
    auto trusted = edit_bundles(
        edits, [&](const std::string& path, const std::string& text) -> SetupResult<void> {
          if (!old.is_in(text) || next.is_in(text)) return {};
          return lacks_round(folder, path + " lacks the new authority", 1);
        });
    if (!trusted) return trusted;
    for (const Holder& holder : folder.holders) {
      if (!signs_for(holder)) continue;
      const auto text = edits.text_of(holder.config.tls->pems.certificate.path());
      if (!text) return tl::unexpected(text.error());
      // A certificate of a third authority is the operator's own.
      if (!old.has_signed(**text)) continue;
      const auto adopted = next.adopt(**text);
      if (!adopted)
        return bad_usage(holder.config.tls->pems.certificate.path() + ": " + adopted.error());
      **text = *adopted;
    }
    return {};
  }

  // After a kill within this round, `old` may be the new authority already.
  SetupResult<void> drop_old(Edits& edits) const {
    for (const Holder& holder : folder.holders) {
      if (!signs_for(holder)) continue;
      const std::string path = holder.config.tls->pems.certificate.path();
      const std::string text = read_setup_file(path).value_or("");
      if (old.has_signed(text) && !next.has_signed(text))
        return lacks_round(folder, path + " is still from the old authority", 2);
    }
    return edit_bundles(edits, [&](const std::string&, std::string& text) {
      if (next.is_in(old.removed_from(text))) text = old.removed_from(text);
      return SetupResult<void>();
    });
  }
};

// Adds the files of an authority under the name `kind`.  Its certificate comes last, because that
// file says that the authority exists.
SetupResult<void> add_files(const ClusterFolder& folder,
                            const std::string& kind,
                            const Authority& authority,
                            std::vector<File>& files) {
  const auto own = authority.own();
  if (!own) return bad_usage(own.error());
  files.push_back({folder.authority_file(kind).replace_extension(".key"), own->key, true});
  files.push_back({folder.authority_file(kind), own->certificate});
  return {};
}

// A new authority needs another name than the old one, so its name has the time.
SetupResult<void> create_authority(const ClusterFolder& folder, const std::string& kind) {
  if (const auto old = folder.authority(kind); !old) return tl::unexpected(old.error());
  const auto made = Authority::create(fmt::format("{:.40} {} {:%Y%m%d%H%M%S}",
                                                  folder.model().config.cluster_name,
                                                  kind,
                                                  fmt::gmtime(std::time(nullptr))));
  if (!made) return bad_usage(made.error());
  std::vector<File> files;
  return add_files(folder, kind + ClusterFolder::kNew, *made, files).and_then([&] {
    return replace_files(files);
  });
}

bool takes_part(const ClusterFolder& folder, const Holder& holder) {
  return holder.config.tls && !holder.is_gone && !folder.is_revoked(holder);
}

// Fails if a machine lacks the round before, or may lack it.
SetupResult<void> check_machines(const ClusterFolder& folder,
                                 const RenewalArguments& arguments,
                                 const std::vector<Change>& changes) {
  const int round = arguments.round;
  for (const Holder& holder : folder.holders) {
    if (!holder.is_machine() || !takes_part(folder, holder)) continue;
    const auto in_use = folder.files_at(holder);
    const auto own = real::Certificates::read({holder.config.tls->pems});
    if (!own) return bad_usage(own.error());
    // The folder of a machine has lost the old authority only if round 3 has checked it before.
    const std::string trusted = holder.config.tls->pems.authority.read().value_or("");
    if (round == 3 && !changes.front().old.is_in(trusted)) continue;
    if (!in_use) {
      if (arguments.cuts_off_silent) continue;
      return tl::unexpected(SetupError{
          fmt::format("{} does not say whether it has round {}, so nothing was changed: {}; start "
                      "it, or add --yes to cut it off until it has the files of this round",
                      holder.name,
                      round - 1,
                      in_use.error().text),
          real::ExitCode::kRefused});
    }
    if (round == 2 ? in_use->authorities != (*own)->hash_of_authorities()
                   : in_use->certificate != (*own)->hash_of_own()) {
      return lacks_round(
          folder, holder.name + " does not use the files of its folder yet", round - 1);
    }
  }
  return {};
}

std::string steps_of(const ClusterFolder& folder, int round) {
  constexpr std::array kResults{"trust the old and the new authorities",
                                "have certificates of the new authorities",
                                "trust only the new authorities"};
  std::string steps, clients;
  for (const Holder& holder : folder.holders) {
    if (!takes_part(folder, holder)) continue;
    if (holder.is_machine()) steps += holder.steps().copy_certificates() + holder.steps().reload();
    if (!holder.is_machine()) clients += " " + (folder.path / holder.name).string();
  }
  return fmt::format(
      "Round {} of 3: the files in {} {}.\n\nPut them in use; connections stay open:\n\n{}\nGive "
      "each client the .pem files of its folder, and restart it:{}\n{}\n",
      round,
      folder.path.string(),
      kResults[static_cast<std::size_t>(round - 1)],
      steps,
      clients,
      round == 3 ? "The change is then complete."
                 : "Only then run `" + command_of(folder, round + 1) + "`.");
}

// The old authority's files are replaced last, and the new one's are removed after that.
SetupResult<void> put_in_force(const std::vector<Change>& changes, std::vector<File> files) {
  for (const Change& change : changes)
    if (auto added = add_files(change.folder, change.kind, change.next, files); !added)
      return added;
  if (auto done = replace_files(files); !done) return done;
  for (const Change& change : changes) {
    fs::path path = change.folder.authority_file(change.kind + ClusterFolder::kNew);
    std::error_code error;
    if (!fs::remove(path, error) || !fs::remove(path.replace_extension(".key"), error))
      return tl::unexpected(SetupError{path.string() + ": cannot be removed: " + error.message(),
                                       real::ExitCode::kStorage});
  }
  return {};
}

SetupResult<std::vector<Change>> changes_of(const ClusterFolder& folder, int round) {
  std::vector<Change> changes;
  for (const std::string kind : kKinds) {
    const auto key_file = [&](const std::string& which) {
      return folder.authority_file(which).replace_extension(".key");
    };
    const auto key = read_setup_file(key_file(kind));
    // This is so from the middle of round 3 until its end.
    const bool has_new_key =
        key && *key == read_setup_file(key_file(kind + ClusterFolder::kNew)).value_or("");
    if (!folder.is_changing_authority(kind)) {
      if (std::error_code ignored; has_new_key)
        fs::remove(key_file(kind + ClusterFolder::kNew), ignored);
      if (round != 1) continue;
      if (auto made = create_authority(folder, kind); !made) return tl::unexpected(made.error());
    }
    const auto next = folder.authority(kind + ClusterFolder::kNew);
    if (!next) return tl::unexpected(next.error());
    auto old = folder.authority(kind);
    // Round 3 was killed between the key and the certificate of this authority.
    if (!old && has_new_key) old = next;
    if (!old) return tl::unexpected(old.error());
    changes.push_back({folder, kind, *old, *next});
  }
  return changes;
}

}  // namespace

bool uses_other_certificates(const Holder& machine, const real::MachineFiles& in_use) {
  const auto& tls = machine.config.tls;
  if (!tls || in_use.key.empty()) return false;
  const auto own = real::Certificates::read({tls->pems});
  return own && (in_use.certificate != (*own)->hash_of_own() ||
                 in_use.authorities != (*own)->hash_of_authorities());
}

SetupResult<std::string> change_authorities(const ClusterFolder& folder,
                                            const RenewalArguments& arguments) {
  const int round = arguments.round;
  if (!folder.model().config.tls)
    return bad_usage("these files have no [tls], so they have no authority");
  const auto changes = changes_of(folder, round);
  if (!changes) return tl::unexpected(changes.error());
  if (changes->empty()) {
    if (round == 2) return lacks_round(folder, "no change of the authorities is under way", 1);
    return "No change of the authorities is under way. If one has just ended, these are its last "
           "steps.\n" +
           steps_of(folder, round);
  }
  Edits edits;
  for (const Change& change : *changes) {
    if (const auto fit = change.check_next(); !fit) return tl::unexpected(fit.error());
    const auto done = round == 1   ? change.trust_both(edits)
                      : round == 2 ? change.sign_all(edits)
                                   : change.drop_old(edits);
    if (!done) return tl::unexpected(done.error());
  }
  if (round != 1) {
    if (const auto ready = check_machines(folder, arguments, *changes); !ready)
      return tl::unexpected(ready.error());
  }
  const auto written =
      round == 3 ? put_in_force(*changes, edits.files()) : replace_files(edits.files());
  return written.map([&] { return steps_of(folder, round); });
}

}  // namespace holdfast::tools
