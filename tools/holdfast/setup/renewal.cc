#include "tools/holdfast/setup/renewal.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "tools/holdfast/setup/names.h"
#include "tools/holdfast/setup/steps.h"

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
      copies.insert(copies.end(), {tls->files.authority, tls->client_authority});
  }
  for (const std::string& copy : copies)
    if (auto updated = update_copy(copy, *renewed, files); !updated) return updated;
  return {};
}

SetupResult<File> renewed_certificate(const std::string& path, const Authority& authority) {
  const auto old = read_setup_file(path);
  if (!old) return tl::unexpected(old.error());
  const auto renewed = authority.renew(*old);
  if (!renewed) return bad_usage(path + ": " + renewed.error() + "; nothing was changed");
  return File{path, *renewed};
}

}  // namespace

SetupResult<std::string> renew_certificates(const ClusterFolder& folder,
                                            const RenewalArguments& arguments) {
  if (const auto current = folder.check_is_current(); !current)
    return tl::unexpected(current.error());
  for (const std::string& name : arguments.names)
    if (const auto found = folder.find(name); !found) return tl::unexpected(found.error());
  std::vector<File> files;
  std::string reloads;
  std::string clients;
  int days = Authority::kSignedDays;
  for (const Holder& holder : folder.holders) {
    const bool is_named = std::ranges::count(arguments.names, holder.name) != 0;
    if (!holder.config.tls || (!is_named && !arguments.names.empty())) continue;
    const auto authority = folder.authority(holder.is_machine() ? "members" : "clients");
    if (!authority) return tl::unexpected(authority.error());
    const auto file = renewed_certificate(holder.config.tls->files.certificate, *authority);
    if (!file) return tl::unexpected(file.error());
    files.push_back(*file);
    if (!arguments.authorities) days = std::min(days, authority->days_left());
    if (!holder.is_machine()) {
      clients += " " + (folder.path / holder.name).string();
    } else if (is_named || !holder.is_gone) {
      const MachineSteps steps(holder.config.file, holder.config.cluster, *holder.config.self);
      reloads += steps.copy_certificates() + steps.reload();
    }
  }
  if (files.empty()) return bad_usage("these files have no [tls], so there is nothing to renew");
  for (const char* const kind : {"members", "clients"}) {
    if (!arguments.authorities) break;
    if (auto done = renew_authority(folder, kind, files); !done)
      return tl::unexpected(done.error());
  }
  if (auto done = replace_files(files); !done) return tl::unexpected(done.error());
  std::string said =
      fmt::format("The renewed certificates expire in {} days.\n", std::max(days, 0));
  if (days < Authority::kSignedDays) {
    said += fmt::format(
        "Their authority ends then. Renew it too:\n\n  holdfast renew-certificates {} "
        "--authorities\n",
        for_shell(folder.path));
  }
  if (!reloads.empty()) said += "\nPut them in use; connections stay open:\n\n" + reloads;
  if (!clients.empty()) said += "\nGive each client the .pem files of its folder:" + clients + "\n";
  return said;
}

}  // namespace holdfast::tools
