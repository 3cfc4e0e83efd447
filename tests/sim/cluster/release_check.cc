#include "tests/sim/cluster/release_check.h"

#include <optional>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr Duration kUpgradeMax = std::chrono::seconds(60);

}  // namespace

void CheckMarks(const std::vector<std::unique_ptr<SimNode>>& nodes, const Ring& before, const Ring& now,
                Violations* out) {
  const ReleaseLevel level = now.state().level;
  if (level == before.state().level) return;
  for (const Member& member : now.state().members) {
    const std::optional<ReleaseLevel> mark = nodes[member.id.value() - 1]->DurableLevel();
    if (member.status == MemberStatus::kRemoved || mark >= level) continue;
    out->push_back({"I24", absl::StrCat("version ", now.version().value(), " works by release ", ReleaseOf(level),
                                        ", and the disk of node ", member.id.value(), " is not marked for it")});
  }
}

void AwaitNewestRelease(SimScheduler& scheduler, const StateWatch& watch, Violations* out, ReleaseLevel newest) {
  const auto raised = [&watch, newest] { return watch.At(watch.newest())->state().level == newest; };
  if (scheduler.RunUntilTrue(raised, scheduler.now() + kUpgradeMax)) return;
  out->push_back({"I24", "the cluster keeps the former release, although all nodes have the newest"});
}

}  // namespace henge::sim
