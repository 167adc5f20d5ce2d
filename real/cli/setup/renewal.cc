#include "real/cli/setup/renewal.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"

namespace holdfast::tools {
namespace {

// Returns the name that `new-cluster` and its siblings give to the holder's certificate.
std::string usual_name(const Holder& holder) {
  const std::string& cluster = holder.config.cluster_name;
  if (holder.name.starts_with("client-"))
    return holder.name.substr(std::string_view("client-").size());
  const std::size_t digits = std::min(holder.name.find_first_of("0123456789"), holder.name.size());
  return cluster + " " + holder.name.substr(0, digits) +
         (holder.is_machine() ? " " + holder.name.substr(digits) : "");
}

// Makes all new texts before it writes one.
class Renewal {
 public:
  Renewal(ClusterFolder& folder, const RenewalArguments& arguments)
      : folder_(folder),
        arguments_(arguments) {}

  SetupResult<std::string> run() {
    for (const Holder& holder : folder_.holders) {
      const bool is_named = std::ranges::count(arguments_.names, holder.name) != 0;
      if (!holder.config.tls || (!is_named && !arguments_.names.empty())) continue;
      if (!arguments_.new_key && folder_.is_revoked(holder)) {
        if (!is_named) continue;
        return bad_usage(holder.name +
                         " is revoked, and stays so with its present key; add --new-key");
      }
      const auto authority = folder_.signer(holder.kind());
      if (!authority) return tl::unexpected(authority.error());
      if (!arguments_.authorities) days_ = std::min(days_, authority->days_left());
      PemTexts& texts = texts_.emplace_back(&holder, pem_texts_of(holder.config)).second;
      const std::string why = arguments_.reissues || arguments_.new_key
                                  ? issue(holder, *authority, texts)
                                  : renew(holder, *authority, texts);
      if (why.empty()) continue;
      if (is_named) return bad_usage(why + "; nothing was changed");
      left_out_ += why + "; ";
    }
    if (texts_.empty()) return bad_usage("these files have no [tls], so there is nothing to renew");
    return write().and_then([this]() -> SetupResult<std::string> {
      if (left_out_.empty()) return summary();
      return bad_usage(left_out_ + "the other certificates are renewed");
    });
  }

 private:
  // These two return why they have failed, or "".
  std::string renew(const Holder& holder, const Authority& authority, PemTexts& texts) const {
    const auto renewed = authority.renew(texts["certificate"]);
    if (renewed) texts["certificate"] = *renewed;
    return renewed ? ""
                   : fmt::format("{}: {}; `holdfast renew-certificates {} {} --reissue` issues one",
                                 holder.config.tls->pems.certificate.name(),
                                 renewed.error(),
                                 for_shell(folder_.path),
                                 for_shell(holder.name));
  }

  std::string issue(const Holder& holder, const Authority& authority, PemTexts& texts) {
    const std::string place = holder.config.tls->pems.key.name();
    if (!arguments_.new_key && texts["key"].empty()) return place + ": holds no key; add --new-key";
    const auto old = holder.certificate();
    const auto hosts = holder.is_machine() ? folder_.names_for(host_in_certificate(holder))
                                           : std::vector<std::string>();
    const auto made = authority.sign(old && !old->name.empty() ? old->name : usual_name(holder),
                                     hosts,
                                     arguments_.new_key ? "" : texts["key"]);
    if (!made) return place + ": " + made.error() + "; add --new-key";
    texts["certificate"] = made->certificate;
    if (arguments_.new_key) texts["key"] = made->key;
    if (arguments_.new_key && old) folder_.pending.revoke[old->key] = old->name;
    return "";
  }

  // Renews the authority, and its copies in the holders' texts.
  SetupResult<File> renew_authority(const std::string& kind) {
    const auto old = folder_.authority(kind);
    if (!old) return tl::unexpected(old.error());
    File file{folder_.authority_file(kind), ""};
    const auto renewed = old->renewed();
    if (!renewed) return bad_usage(file.path.string() + ": " + renewed.error());
    const auto present = read_setup_file(file.path);
    if (!present) return tl::unexpected(present.error());
    file.text = *present;
    std::vector<std::string*> copies{&file.text};
    for (auto& [holder, texts] : texts_) {
      for (auto& [key, text] : texts)
        if (key.ends_with("authority")) copies.push_back(&text);
    }
    for (std::string* const copy : copies) {
      const auto updated = renewed->updated_in(*copy);
      if (!updated) return bad_usage(updated.error());
      *copy = *updated;
    }
    return file;
  }

  SetupResult<void> write() {
    std::vector<File> authorities;
    for (const char* const kind : {"members", "clients"}) {
      if (!arguments_.authorities) break;
      const auto file = renew_authority(kind);
      if (!file) return tl::unexpected(file.error());
      authorities.push_back(*file);
    }
    auto done = folder_.save().and_then([&] { return replace_files(authorities); });
    for (const auto& [holder, texts] : texts_)
      if (done) done = folder_.write_pems(*holder, texts);
    return done;
  }

  std::string summary() const {
    const std::string path = for_shell(folder_.path);
    std::string said =
        fmt::format("The renewed certificates expire in {} days.\n", std::max(days_, 0));
    if (days_ < Authority::kSignedDays) {
      said += fmt::format(
          "Their authority ends then; renew it with `holdfast renew-certificates {} "
          "--authorities`.\n",
          path);
    }
    std::string clients;
    for (const auto& [holder, texts] : texts_)
      if (!holder->is_machine()) clients += " " + (folder_.path / holder->name).string();
    if (!clients.empty()) said += "Give these clients their new files:" + clients + "\n";
    if (arguments_.new_key) said += "The old keys work until the next command revokes them.\n";
    return said + "\nNext: holdfast apply " + path + "\n";
  }

  ClusterFolder& folder_;
  const RenewalArguments& arguments_;
  std::vector<std::pair<const Holder*, PemTexts>> texts_;
  int days_ = Authority::kSignedDays;
  std::string left_out_;
};

}  // namespace

std::string host_in_certificate(const Holder& machine) {
  const real::Config::Member& at = machine.config.self->reached;
  return at.grpc_address.value_or(at.address).host;
}

SetupResult<std::string> renew_certificates(ClusterFolder& folder,
                                            const RenewalArguments& arguments) {
  for (const std::string& name : arguments.names)
    if (const auto found = folder.find(name); !found) return tl::unexpected(found.error());
  if (folder.pending.authority != Pending::Stage::kNone && !arguments.reissues &&
      !arguments.new_key) {
    return refusal(
        "a change of the authorities is under way, which renews all certificates; "
        "finish it with `holdfast renew-certificates " +
        for_shell(folder.path) + " --change-authority`");
  }
  return Renewal(folder, arguments).run();
}

}  // namespace holdfast::tools
