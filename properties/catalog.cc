#include "properties/catalog.h"

#include <array>

#include "properties/clients/exactly_once.h"
#include "properties/clients/history.h"
#include "properties/clients/once_per_key.h"
#include "properties/clients/real_time_order.h"
#include "properties/clients/refusals.h"
#include "properties/clients/reported.h"
#include "properties/clients/settings.h"
#include "properties/clients/times.h"
#include "properties/clients/truthful.h"
#include "properties/liveness/bounded.h"
#include "properties/liveness/first_attempt.h"
#include "properties/liveness/links.h"
#include "properties/liveness/no_holes.h"
#include "properties/liveness/progress.h"
#include "properties/liveness/recovery_time.h"
#include "properties/liveness/whole_log.h"
#include "properties/safety/agreement.h"
#include "properties/safety/conflict.h"
#include "properties/safety/durability.h"
#include "properties/safety/election_completeness.h"
#include "properties/safety/feeds.h"
#include "properties/safety/heirs.h"
#include "properties/safety/learned_is_chosen.h"
#include "properties/safety/lists.h"
#include "properties/safety/monotonic.h"
#include "properties/safety/no_abort.h"
#include "properties/safety/repaired.h"
#include "properties/safety/truncation.h"
#include "properties/safety/validity.h"
#include "properties/safety/voting.h"
#include "properties/safety/watermark.h"

namespace holdfast::properties {
namespace {

template <typename J>
std::unique_ptr<Judge> make(const JudgeContext& context) {
  return std::make_unique<J>(context);
}

constexpr auto kCatalog = std::to_array<CatalogEntry>({
    {&kAgreement, make<Agreement>},
    {&kLearnedIsChosen, make<LearnedIsChosen>},
    {&kVoting, make<Voting>},
    {&kLists, make<Lists>},
    {&kFeeds, make<Feeds>},
    {&kDurability, make<Durability>},
    {&kElectionCompleteness, make<ElectionCompleteness>},
    {&kValidity, make<Validity>},
    {&kExactlyOnce, make<ExactlyOnce>},
    {&kOncePerKey, make<OncePerKey>},
    {&kRealTimeOrder, make<RealTimeOrder>},
    {&kNoHoles, make<NoHoles>},
    {&kRefusals, make<Refusals>},
    {&kTruncation, make<Truncation>},
    {&kMonotonic, make<Monotonic>},
    {&kNoAbort, make<NoAbort>},
    {&kHistory, make<History>},
    {&kProgress, make<ReportedJudge<kProgress>>},
    {&kSteady, make<ReportedJudge<kSteady>>},
    {&kBounded, make<Bounded>},
    {&kRecoveryTime, make<ReportedJudge<kRecoveryTime>>},
    {&kTruthful, make<Truthful>},
    {&kConflict, make<Conflict>},
    {&kTimes, make<Times>},
    {&kWatermark, make<WatermarkJudge>},
    {&kWholeLog, make<WholeLog>},
    {&kSettings, make<SettingsJudge>},
    {&kAccess, make<ReportedJudge<kAccess>>},
    {&kReports, make<ReportedJudge<kReports>>},
    {&kFresh, make<ReportedJudge<kFresh>>},
    {&kBackups, make<ReportedJudge<kBackups>>},
    {&kStored, make<ReportedJudge<kStored>>},
    {&kRepaired, make<ReportedJudge<kRepaired>>},
    {&kTraffic, make<ReportedJudge<kTraffic>>},
    {&kTimely, make<ReportedJudge<kTimely>>},
    {&kRestoredState, make<ReportedJudge<kRestoredState>>},
    {&kFirstAttempt, make<ReportedJudge<kFirstAttempt>>},
    {&kMigrated, make<ReportedJudge<kMigrated>>},
    {&kHeirs, make<ReportedJudge<kHeirs>>},
});

}  // namespace

std::span<const CatalogEntry> catalog() {
  return kCatalog;
}

std::vector<std::unique_ptr<Judge>> make_judges(const JudgeContext& context, Profile profile) {
  std::vector<std::unique_ptr<Judge>> judges;
  for (const CatalogEntry& entry : kCatalog)
    if (is_active(*entry.info, profile)) judges.push_back(entry.make(context));
  return judges;
}

}  // namespace holdfast::properties
