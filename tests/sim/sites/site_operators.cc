#include "tests/sim/sites/site_operators.h"

#include "absl/strings/str_cat.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "node/backup/backup_service.h"
#include "storage/model/backup_set.h"

namespace henge::sim {
namespace {

constexpr Duration kBackupStepTime = std::chrono::milliseconds(100);
constexpr Duration kBackupCopyTime = std::chrono::milliseconds(1500);
constexpr Duration kOperatorTimeout = std::chrono::seconds(90);
constexpr char kConvertedBucket[] = "converted";

std::string SiteBackupName(uint64_t number) { return absl::StrCat("backup", number); }

// Sends `order` to all running nodes. Refusals are ignored: the backup then simply lacks the data of the refusing node.
void OrderRunningNodes(Scene& scene, const BackupOrder& order) {
  for (const auto& node : scene.nodes()) {
    if (node->running() && !node->paused()) node->backups().Serve(order, [](const absl::Status&) {});
  }
}

void OrderSpreading(SimNode* node) {
  if (node == nullptr) return;
  node->node().OrderConversion({ConversionOrder::Action::kBegin, kConvertedBucket, "spread", "per-slot"},
                               [](const auto&) {});
}

}  // namespace

void TakeSiteBackup(Scene& scene, SimBackupFolder& folder, uint64_t number, std::function<void(bool)> done) {
  BackupOrder order{.action = BackupOrder::Action::kHold, .name = SiteBackupName(number), .number = number};
  for (const auto& node : scene.nodes()) {
    if (node->running()) order.state = std::max(order.state, node->node().ring()->version());
  }
  OrderRunningNodes(scene, order);
  order.action = BackupOrder::Action::kTake;
  scene.scheduler().After(kBackupStepTime, [&scene, order] { OrderRunningNodes(scene, order); });
  order.action = BackupOrder::Action::kStop;
  scene.scheduler().After(kBackupCopyTime, [&scene, &folder, order, done = std::move(done)] {
    const std::vector<BackupManifest> parts = folder.Load(order.name);
    const bool is_kept = !parts.empty() && ThinRanges(parts).empty() && CheckCuts(parts).ok();
    if (!is_kept) OrderRunningNodes(scene, order);
    done(is_kept);
  });
}

absl::StatusOr<std::string> RestoreJobs(SiteScenes& sites, int site, uint64_t number) {
  std::string name = SiteBackupName(number);
  HENGE_RETURN_IF_ERROR(sites.CreateLocal(site, {.name = name, .kind = "typed"}));
  const BackupOrder order{
      .action = BackupOrder::Action::kRestore, .name = name, .buckets = {{kJobsBucket, name, RestoreInto::kNew}}};
  BackupService& service = sites.AnyRunning(site)->backups();
  const auto status = std::make_shared<absl::Status>(absl::DeadlineExceededError("the restore does not begin"));
  const auto begins = [&] {
    service.Serve(order, [status](const absl::Status& answer) { *status = answer; });
    sites.Run(kBackupStepTime);
    return status->ok();
  };
  if (!sites.Until(begins, kOperatorTimeout)) return *status;
  *status = absl::DeadlineExceededError("the restore does not end");
  const auto has_ended = [&] {
    service.Look(std::nullopt, [status](const absl::StatusOr<BackupService::View>& view) {
      const std::optional<BackupWork> work = view.ok() ? view->work : std::nullopt;
      if (work.has_value() && !work->running) *status = work->status;
    });
    return status->ok();
  };
  if (!sites.Until(has_ended, kOperatorTimeout)) return *status;
  return name;
}

void SiteOperators::TakeBackups(int site, int count) {
  if (count == 0) return;
  const auto number = static_cast<uint64_t>(count);
  const bool was_whole =
      sites_.AnyRunning(site) != nullptr && sites_.Serves(site, kJobsBucket) && bank_.HasWholeBank(site);
  TakeSiteBackup(sites_.at(site), folders_[static_cast<size_t>(site)], number, [=, this](bool is_kept) {
    if (is_kept && was_whole && bank_.HasWholeBank(site)) taken_.push_back(number);
    TakeBackups(site, count - 1);
  });
}

void SiteOperators::BeginConversion(int site) {
  const StateChange create = [](const ClusterState& state) -> absl::StatusOr<ClusterState> {
    const Bucket* const jobs = state.FindBucket(kJobsBucket);
    if (jobs == nullptr) return absl::NotFoundError("the jobs are not shared yet");
    HENGE_ASSIGN_OR_RETURN(ClusterState next, CreateTypedBucket(state, kConvertedBucket, BucketPlacement::kTogether,
                                                                {.mode = BucketMode::kStrict}));
    next.buckets.back().tablets = jobs->tablets;
    return next;
  };
  SimNode* const node = sites_.AnyRunning(site);
  if (node == nullptr) return;
  node->ChangeState(create, kBackupCopyTime, [](const auto&) {});
  sites_.Run(3 * kBackupStepTime);
  if (sites_.AnyRunning(site) == nullptr) return;
  converts_ = sites_.Command(site, kConvertedBucket, {"MSET", "a", "1", "b", "2", "c", "3"}).text == "OK";
  if (converts_) OrderSpreading(sites_.AnyRunning(site));
}

void SiteOperators::Judge(int site) {
  for (const uint64_t number : std::exchange(taken_, {})) {
    const absl::StatusOr<std::string> copy = RestoreJobs(sites_, site, number);
    const std::string wrong = copy.ok() ? bank_.Audit(site, *copy) : copy.status().ToString();
    if (!wrong.empty()) ledger_.Report("I51", absl::StrCat("in backup ", number, " of site ", site, ": ", wrong));
  }
  const auto is_spread = [&] {
    if (sites_.RingOf(site)->state().FindBucket(kConvertedBucket)->tablets.is_together()) {
      OrderSpreading(sites_.AnyRunning(site));
      return false;
    }
    return sites_.Command(site, kConvertedBucket, {"EXISTS", "a", "b", "c"}).integer == 3;
  };
  if (converts_ && !sites_.Until(is_spread, kOperatorTimeout))
    ledger_.Report("I47", absl::StrCat("a conversion at site ", site, " does not end with its keys"));
}

}  // namespace henge::sim
