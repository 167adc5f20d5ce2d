#include "real/cli/setup/renewal.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "real/cli/setup/authority_change.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/steps.h"

namespace holdfast::tools {
namespace {

// Adds to `files` the file `path` with the renewed certificate of `authority`.  One file may hold
// the authorities of both members and clients, so a text already in `files` is edited further.
SetupResult<void> update_copy(const std::filesystem::path& path,
                              const Authority& authority,
                              std::vector<File>& files) {
  auto file = std::ranges::find(files, path, &File::path);
  if (file == files.end()) {
    const auto text = read_setup_file(path);
    if (!text) return tl::unexpected(text.error());
    file = files.insert(file, {path, *text});
  }
  const auto updated = authority.updated_in(file->text);
  if (!updated) return bad_usage(updated.error());
  file->text = *updated;
  return {};
}

SetupResult<void> renew_authority(const ClusterFolder& folder,
                                  const std::string& kind,
                                  std::vector<File>& files) {
  const auto old = folder.authority(kind);
  if (!old) return tl::unexpected(old.error());
  const auto renewed = old->renewed();
  if (!renewed) return bad_usage(folder.authority_file(kind).string() + ": " + renewed.error());
  std::vector<std::string> copies{folder.authority_file(kind)};
  for (const Holder& holder : folder.holders) {
    if (const auto& tls = holder.config.tls)
      copies.insert(copies.end(), {tls->pems.authority.path(), tls->pems.client_authority.path()});
  }
  for (const std::string& copy : copies)
    if (auto updated = update_copy(copy, *renewed, files); !updated) return updated;
  return {};
}

std::string kind_of(const Holder& holder) {
  return holder.is_machine() ? "members" : "clients";
}

// Returns the name that `new-cluster` and its siblings give to the holder's certificate.
std::string usual_name(const Holder& holder) {
  const std::string& cluster = holder.config.cluster_name;
  if (holder.name.starts_with("client-"))
    return holder.name.substr(std::string_view("client-").size());
  const std::size_t digits = std::min(holder.name.find_first_of("0123456789"), holder.name.size());
  return cluster + " " + holder.name.substr(0, digits) +
         (holder.is_machine() ? " " + holder.name.substr(digits) : "");
}

// Collects the new files, and the steps that put them in use.
class Renewal {
 public:
  Renewal(const ClusterFolder& folder, const RenewalArguments& arguments)
      : folder_(folder),
        arguments_(arguments) {}

  SetupResult<std::string> run() {
    for (const Holder& holder : folder_.holders) {
      const bool is_named = std::ranges::count(arguments_.names, holder.name) != 0;
      if (!holder.config.tls || (!is_named && !arguments_.names.empty())) continue;
      if (auto added = add(holder, is_named); !added) return tl::unexpected(added.error());
    }
    if (files_.empty())
      return bad_usage(left_out_.empty() ? "these files have no [tls], so there is nothing to renew"
                                         : left_out_ + "; nothing was changed");
    for (const char* const kind : {"members", "clients"}) {
      if (!arguments_.authorities) break;
      if (auto done = renew_authority(folder_, kind, files_); !done)
        return tl::unexpected(done.error());
    }
    if (auto done = replace_files(files_); !done) return tl::unexpected(done.error());
    if (left_out_.empty()) return steps();
    return tl::unexpected(
        SetupError{.text = left_out_ + "; the other certificates are renewed", .steps = steps()});
  }

 private:
  SetupResult<void> add(const Holder& holder, bool is_named) {
    if (!arguments_.new_key && folder_.is_revoked(holder)) {
      if (is_named)
        return bad_usage(holder.name +
                         " is revoked, and stays so with its present key; add --new-key");
      return {};
    }
    const auto authority = folder_.signer(kind_of(holder));
    if (!authority) return tl::unexpected(authority.error());
    if (auto made = arguments_.reissues || arguments_.new_key ? issue(holder, *authority)
                                                              : renew(holder, *authority);
        !made) {
      if (is_named) return bad_usage(made.error().text + "; nothing was changed");
      left_out_ += (left_out_.empty() ? "" : "; ") + made.error().text;
      return {};
    }
    if (!arguments_.authorities) days_ = std::min(days_, authority->days_left());
    if (!holder.is_machine()) {
      clients_ += " " + (folder_.path / holder.name).string();
    } else if (is_named || !holder.is_gone) {
      const MachineSteps steps =
          arguments_.reissues || arguments_.new_key ? holder.steps_with_key() : holder.steps();
      reloads_ += steps.copy_certificates() + steps.reload();
    }
    return {};
  }

  SetupResult<void> renew(const Holder& holder, const Authority& authority) {
    const std::string path = holder.config.tls->pems.certificate.path();
    const auto old = read_setup_file(path);
    const auto renewed = authority.renew(old.value_or(""));
    if (!renewed) {
      return bad_usage(fmt::format("{}; `holdfast renew-certificates {} {} --reissue` issues one",
                                   old ? path + ": " + renewed.error() : old.error().text,
                                   for_shell(folder_.path),
                                   for_shell(holder.name)));
    }
    files_.push_back({path, *renewed});
    return {};
  }

  SetupResult<void> issue(const Holder& holder, const Authority& authority) {
    const real::TlsPems& pems = holder.config.tls->pems;
    const real::TlsFiles paths{pems.certificate.path(), pems.key.path(), pems.authority.path()};
    const auto key = arguments_.new_key ? std::string() : read_setup_file(paths.key);
    if (!key || (!arguments_.new_key && key->empty()))
      return bad_usage(paths.key + ": holds no key; add --new-key");
    const auto old = holder.certificate();
    const auto hosts = holder.is_machine() ? folder_.names_for(host_in_certificate(holder))
                                           : std::vector<std::string>();
    const auto made =
        authority.sign(old && !old->name.empty() ? old->name : usual_name(holder), hosts, *key);
    if (!made) return bad_usage(paths.key + ": " + made.error() + "; add --new-key");
    if (arguments_.new_key) note_old_keys(holder);
    // The key comes first, so that the old certificate still names the old key after a kill.
    if (arguments_.new_key) files_.push_back({paths.key, made->key, true});
    files_.push_back({paths.certificate, made->certificate});
    return {};
  }

  // The folder keeps the old keys, because the command may be repeated before they are revoked.
  void note_old_keys(const Holder& holder) {
    std::vector<std::string> keys = folder_.keys_to_revoke(holder);
    if (const auto old = holder.certificate(); old && !folder_.is_revoked(holder))
      keys.push_back(old->key);
    std::string lines;
    for (const std::string& key : keys) {
      lines += key + "\n";
      old_keys_ += " " + key;
    }
    files_.push_back({holder.file_of_replaced_keys(), lines});
  }

  std::string steps() const {
    std::string said =
        fmt::format("The renewed certificates expire in {} days.\n", std::max(days_, 0));
    if (days_ < Authority::kSignedDays) {
      said += fmt::format(
          "Their authority ends then. Renew it too:\n\n  holdfast renew-certificates {} "
          "--authorities\n",
          for_shell(folder_.path));
    }
    if (!reloads_.empty()) said += "\nPut them in use; connections stay open:\n\n" + reloads_;
    if (!clients_.empty())
      said += fmt::format("\nGive each client the .pem {}files of its folder:{}\n",
                          arguments_.new_key ? "and .key " : "",
                          clients_);
    if (old_keys_.empty()) return said;
    return said + fmt::format(
                      "\nThe old keys work until you revoke them, which ends their "
                      "connections:\n\n  holdfast revoke --config {}{}\n",
                      for_shell(folder_.model().config.file),
                      old_keys_);
  }

  const ClusterFolder& folder_;
  const RenewalArguments& arguments_;
  std::vector<File> files_;
  int days_ = Authority::kSignedDays;
  // Parts of the messages.
  std::string reloads_;
  std::string clients_;
  std::string old_keys_;
  std::string left_out_;
};

}  // namespace

std::string host_in_certificate(const Holder& machine) {
  const real::Config::Member& at = machine.config.self->reached;
  return at.grpc_address.value_or(at.address).host;
}

SetupResult<std::string> renew_certificates(const ClusterFolder& folder,
                                            const RenewalArguments& arguments) {
  if (const auto current = folder.check_is_current(); !current)
    return tl::unexpected(current.error());
  for (const std::string& name : arguments.names)
    if (const auto found = folder.find(name); !found) return tl::unexpected(found.error());
  if (arguments.round != 0) return change_authorities(folder, arguments);
  return Renewal(folder, arguments).run();
}

}  // namespace holdfast::tools
