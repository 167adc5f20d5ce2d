#include "real/cli/doctor.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <memory>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "real/cli/call.h"
#include "real/cli/config.h"
#include "real/cli/examine/findings.h"
#include "real/cli/wrapped.h"
#include "real/client/cluster_config.h"
#include "real/member/data_directory.h"

namespace holdfast::tools {
namespace {

using Severity = Finding::Level;
using real::ExitCode;

constexpr int kExitProblem = 13;
constexpr std::array kLevelNames{"ok", "warning", "problem"};

constexpr const char* kDoctorFooter =
    "With a member's file, or a client's file beside it, it also examines that member's\n"
    "directory and disk.  It changes nothing.  `holdfast apply FOLDER --dry-run` compares a\n"
    "cluster's folder with its machines.\n"
    "Exit codes: 0 no problem (there may be warnings), 2 bad usage or configuration, 13 a problem.";

const char* severity_name(Severity level) {
  return kLevelNames[static_cast<std::size_t>(level)];
}

// Given a member's file, finds the client's file beside it, and the reverse.  Returns nullopt
// unless exactly one belongs to this cluster.
std::optional<real::Config> companion_of(const real::Config& config) {
  std::vector<real::Config> found;
  for (const std::string& file :
       real::configurations_in(std::filesystem::absolute(config.file).parent_path())) {
    auto other = real::load_config(file);
    if (other && other->cluster == config.cluster &&
        other->self.has_value() != config.self.has_value())
      found.push_back(real::with_given_id(std::move(*other)));
  }
  return found.size() == 1 ? std::optional(std::move(found.front())) : std::nullopt;
}

// Examines this machine and the cluster.  If the client port trusts another authority than the
// members do, it may refuse a member's certificate, so a client's configuration file from the same
// folder is used to reach the cluster.
Findings examine(const real::Config& config, Duration patience) {
  const std::optional<real::Config> companion = companion_of(config);
  const real::Config& of_member = config.self || !companion ? config : *companion;
  const bool needs_other = config.self && config.tls && companion &&
                           config.tls->pems.client_authority != config.tls->pems.authority;
  const real::Config& of_client = needs_other ? *companion : config;
  Findings findings = examine_machine(of_member);
  if (&of_client != &of_member) {
    for (Finding& finding : examine_machine(of_client)) {
      finding.text = "of the client: " + finding.text;
      if (finding.topic != "clock") findings.push_back(std::move(finding));
    }
  }
  for (Finding& finding : examine_cluster(of_client, of_member, patience))
    findings.push_back(std::move(finding));
  return findings;
}

std::string findings_json(const Findings& findings) {
  nlohmann::ordered_json out{{"schema", "holdfast/doctor/1"}};
  for (const Finding& finding : findings) {
    out["findings"].push_back({{"level", severity_name(finding.level)},
                               {"topic", finding.topic},
                               {"text", finding.text},
                               {"next_step", finding.next_step}});
  }
  return out.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

std::string findings_text(const Findings& findings) {
  const auto counted = [&](Severity level) {
    const auto count = std::ranges::count(findings, level, &Finding::level);
    return fmt::format("{} {}{}", count, severity_name(level), count == 1 ? "" : "s");
  };
  constexpr std::size_t kIndent = 21;
  std::string text = counted(Severity::kProblem) + ", " + counted(Severity::kWarning) + ".\n\n";
  for (const Finding& finding : findings) {
    const std::string head =
        fmt::format("{:<9}{:<12}", severity_name(finding.level), finding.topic);
    text += wrapped(head, finding.text, kIndent);
    if (!finding.next_step.empty())
      text += wrapped(std::string(kIndent - 3, ' ') + "-> ", finding.next_step, kIndent);
  }
  return text;
}

int print_findings(Findings findings, bool as_json) {
  std::ranges::stable_sort(findings, std::greater(), &Finding::level);
  std::fputs((as_json ? findings_json(findings) : findings_text(findings)).c_str(), stdout);
  return findings.front().level == Severity::kProblem ? kExitProblem : 0;
}

// Unlike other commands, `doctor` does not set up a client with prepare() first, because it must
// list an unusable certificate among its findings instead of exiting with an error.
int doctor(const CommonArguments& arguments) {
  const auto file = arguments.config.empty() ? default_config_or_complain() : arguments.config;
  const auto config = file ? load_or_complain(*file) : std::nullopt;
  const auto patience = config ? patience_or_complain(arguments) : std::nullopt;
  if (!patience) return static_cast<int>(ExitCode::kUsage);
  return print_findings(examine(*config, *patience), arguments.json);
}

}  // namespace

void add_doctor_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<CommonArguments>();
  arguments->deadline = "2s";
  CLI::App* command =
      add_command(app,
                  "doctor",
                  "Find present and upcoming problems of this machine and the cluster",
                  *arguments);
  command->add_flag("--json", arguments->json, "Print one JSON object");
  command->footer(kDoctorFooter);
  command->callback([=] { done(doctor(*arguments)); });
}

}  // namespace holdfast::tools
