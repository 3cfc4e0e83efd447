#include "sites/agent/start_check.h"

#include <utility>
#include <vector>

#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// The other members are asked this many times whether they were already running. A running member needs a moment to
// connect to a member that has just started.
constexpr int kStartQuestionsMin = 3;
constexpr Duration kStartQuestionPause = std::chrono::milliseconds(300);

}  // namespace

void StartCheck::Poll() {
  const RingPtr ring = core_.ring();
  const SiteState& sites = ring->state().sites;
  const bool has_level = sites.level >= kLevelOfColdStarts;
  if (has_level && unchecked_start_ms_.has_value())
    tasks_.Spawn(NoteEarlyStart(*std::exchange(unchecked_start_ms_, std::nullopt)));
  if (std::exchange(has_begun_, true)) return;
  // If there is no other site, a start from outdated disks needs no check: any site that is added later compares all
  // records anyway.
  core_.is_start_checked = sites.Others().empty() || !has_level;
  if (!sites.Others().empty() && !has_level) unchecked_start_ms_ = static_cast<uint64_t>(core_.WallMs());
  if (!core_.is_start_checked) tasks_.Spawn(Run());
}

Task<void> StartCheck::NoteEarlyStart(uint64_t start_ms) {
  while (!core_.stopped) {
    const auto now_ms = static_cast<uint64_t>(core_.WallMs());
    const Completion<absl::Status> noting = core_.Edit([start_ms, now_ms](ClusterState* state) {
      if (state->sites.is_site() && state->sites.own().cold_start_ms < start_ms) state->sites.NoteColdStart(now_ms);
      return absl::OkStatus();
    });
    const absl::Status noted = co_await noting;
    if (noted.ok()) break;
    co_await SleepUntil(core_.env.executor, core_.now() + kStartQuestionPause);
  }
}

Task<void> StartCheck::Run() {
  std::optional<uint64_t> awaited_ms;
  while (!core_.stopped && core_.ring()->state().sites.is_site()) {
    if (awaited_ms.has_value() && core_.ring()->state().sites.own().cold_start_ms >= *awaited_ms) break;
    co_await SleepUntil(core_.env.executor, core_.now() + kStartQuestionPause);
    if (!awaited_ms.has_value()) awaited_ms = co_await FindOrNoteColdStart();
  }
  core_.is_start_checked = !core_.stopped;
}

Task<std::optional<uint64_t>> StartCheck::FindOrNoteColdStart() {
  for (int asked = 0; asked < kStartQuestionsMin && !core_.stopped; ++asked) {
    std::vector<MemberId> others = core_.Members();
    std::erase(others, core_.self);
    if (others.empty()) break;
    if (asked > 0) co_await SleepUntil(core_.env.executor, core_.now() + kStartQuestionPause);
    Task<std::vector<AnswerTo<StartCall>>> asking = core_.AskMembers(others, StartCall(), kStartQuestionPause);
    const std::vector<AnswerTo<StartCall>> replies = co_await asking;
    for (const AnswerTo<StartCall>& reply : replies) {
      if (reply.ok() && reply->is_checked) co_return reply->cold_start_ms;
    }
  }
  if (core_.stopped) co_return std::nullopt;
  const auto now_ms = static_cast<uint64_t>(core_.WallMs());
  const auto noted_ms = std::make_shared<uint64_t>(0);
  const Completion<absl::Status> noting = core_.Edit([now_ms, noted_ms](ClusterState* state) {
    state->sites.NoteColdStart(now_ms);
    if (state->sites.is_site()) *noted_ms = state->sites.own().cold_start_ms;
    return absl::OkStatus();
  });
  const absl::Status noted = co_await noting;
  if (!noted.ok()) co_return std::nullopt;
  core_.env.tracer.Event(Severity::kInfo, "SiteColdStart", {});
  co_return *noted_ms;
}

}  // namespace henge
