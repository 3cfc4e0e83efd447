#include "sites/shard/joint_rounds.h"

#include <iterator>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/runtime/timer_await.h"
#include "replica/reaping/reaper.h"

namespace henge {
namespace {

using StepAnswer = JointCall::Reply::Answer;

constexpr int kProofAttemptsMax = 4;
constexpr Duration kProofPause = std::chrono::milliseconds(200);
constexpr int kJointCallAttemptsMax = 2;
constexpr Duration kJointCallTime = std::chrono::seconds(5);
constexpr size_t kJointRecordsOfSecond = 2048;  // A call's timeout grows by one second per this many records.
constexpr Duration kFailureShownFor = std::chrono::minutes(1);

}  // namespace

bool JointRounds::ReachesAllSites() const {
  const SiteState& sites = core_.sites();
  if (sites.own().behind || core_.feeds.size() != sites.Others().size()) return false;
  return std::ranges::all_of(
      core_.feeds, [this](const auto& one) { return core_.IsOpen(*one.second) && one.second->link.same_map; });
}

bool JointRounds::AreAllSitesReady() const {
  const int64_t wall_ms = core_.env.clock.WallNow().time_since_epoch().count();
  return ReachesAllSites() && std::ranges::all_of(core_.feeds, [&](const auto& one) {
           const LinkView& link = one.second->link;
           return link.hindrance.empty() && !link.Lags(core_.now(), wall_ms);
         });
}

bool JointRounds::MayBegin() const { return core_.sites().is_first() && ReachesAllSites(); }

std::string JointRounds::WaitsFor() const { return core_.now() < failed_at_ + kFailureShownFor ? failure_ : ""; }

Task<JointEnd> JointRounds::Lead(PartitionId partition, std::vector<ReapRecord> records) {
  JointEnd end{.wait = {.why = ReapHold::kSite}};
  if (!MayBegin()) co_return end;
  JointCall call{.partition = partition, .map = core_.sites().map.Digest(), .floor = core_.FloorOf(partition)};
  call.list = core_.env.random.Next64();
  for (ReapRecord& record : records) {
    const Bucket* const bucket = core_.ring->state().FindShared(record.bucket);
    if (record.fold) call.chosen.push_back(static_cast<uint32_t>(call.records.size()));
    call.records.push_back({bucket == nullptr ? ShareId() : bucket->share,
                            IsPageBucket(record.bucket),
                            std::move(record.key),
                            {},
                            record.digest});
  }
  std::vector<SiteId> sites;
  sites.reserve(core_.feeds.size() + 1);
  for (const auto& [site, feed] : core_.feeds) sites.push_back(site);
  sites.push_back(core_.sites().self);
  const std::optional<std::vector<uint32_t>> proved = co_await Prove(sites, &call);
  call.records.clear();
  call.chosen.clear();
  end.done = proved.has_value();
  for (const JointStep step : {JointStep::kFence, JointStep::kErase}) {
    if (!end.done || proved->empty()) break;
    call.step = step;
    if (step == JointStep::kErase) call.chosen = *proved;
    const std::vector<Reply> replies = co_await Step(sites, call);
    end.done = AreDone(replies);
  }
  const JointCall release{.partition = partition, .step = JointStep::kRelease, .round = call.round, .list = call.list};
  for (const SiteId site : sites) tasks_.Spawn(StepAt(site, release, {}));
  ++(end.done ? core_.metrics.rounds : core_.metrics.given_up);
  if (!end.done) co_return end;
  failure_.clear();
  end.proved.resize(records.size());
  for (const uint32_t index : *proved) end.proved[index] = true;
  co_return end;
}

// The proof, which checks that all owners hold the same tombstones, changes nothing, so all sites can run it at once.
// Its replies also tell the last completed round. In the next step, a site that doesn't know that round learns that it
// has outdated disks (S19).
Task<std::optional<std::vector<uint32_t>>> JointRounds::Prove(std::vector<SiteId> sites, JointCall* call) {
  for (int attempt = 0; attempt < kProofAttemptsMax; ++attempt) {
    if (attempt > 1) co_await SleepUntil(core_.env.executor, core_.now() + kProofPause);
    call->round = Era(std::max(call->round, core_.reaper.phases().NewestRound(call->partition)).value() + 1);
    const std::vector<Reply> replies = co_await Step(sites, *call);
    for (const Reply& reply : replies) call->floor = std::max(call->floor, reply.floor);
    // This site checks here whether its own disks are outdated. If they are, its tombstones may all fail the proof, and
    // the round would end before the next step could detect that.
    if (core_.sites().is_site() && core_.StampOf(call->partition) < call->floor) {
      core_.behind({call->partition, call->floor});
      break;
    }
    if (AreDone(replies)) {
      std::vector<uint32_t> proved(call->records.size());
      std::iota(proved.begin(), proved.end(), 0);
      for (const Reply& reply : replies)
        std::erase_if(proved, [&](uint32_t i) { return !std::ranges::binary_search(reply.proved, i); });
      co_return proved;
    }
    if (std::ranges::count(replies, StepAnswer::kRefused, &Reply::answer) > 0 || attempt + 1 == kProofAttemptsMax)
      break;
    for (const Reply& reply : replies) call->round = std::max(call->round, reply.known);
  }
  co_return std::nullopt;
}

bool JointRounds::AreDone(const std::vector<Reply>& replies) {
  const auto failed =
      std::ranges::find_if(replies, [](const Reply& reply) { return reply.answer != StepAnswer::kDone; });
  if (failed == replies.end()) return true;
  if (failed->answer == StepAnswer::kRefused) {
    failure_ = failed->why;
    failed_at_ = core_.now();
    core_.env.tracer.Event(Severity::kDebug, "JointRoundGivenUp", {{"why", failure_}});
  }
  return false;
}

Task<std::vector<JointRounds::Reply>> JointRounds::Step(std::vector<SiteId> sites, JointCall call) {
  std::vector<Completion<Reply>> ends(sites.size());
  for (size_t i = 0; i < sites.size(); ++i) tasks_.Spawn(StepAt(sites[i], call, ends[i]));
  std::vector<Reply> replies;
  for (const Completion<Reply>& end : ends) {
    Reply reply = co_await end;
    replies.push_back(std::move(reply));
  }
  co_return replies;
}

Task<void> JointRounds::StepAt(SiteId site, JointCall call, Completion<Reply> end) {
  Reply reply = co_await Ask(site, &call);
  call.records.clear();
  while (reply.answer == StepAnswer::kWorking) reply = co_await Ask(site, &call);
  reply.why = absl::StrCat("at ", core_.sites().map.NameOf(site), ", ", reply.why);
  end.Set(std::move(reply));
}

Task<JointRounds::Reply> JointRounds::Ask(SiteId site, const JointCall* call) {
  if (site == core_.sites().self) {
    Completion<Reply> own;
    own_.Take(*call, [own](Reply reply) mutable { own.Set(std::move(reply)); });
    co_return co_await own;
  }
  AnswerTo<JointCall> reply = absl::UnavailableError("the link is down");
  for (int attempt = 0; attempt < kJointCallAttemptsMax && !reply.ok(); ++attempt) {
    const FeedPtr feed = core_.FeedOf(site);
    if (feed == nullptr || !core_.IsOpen(*feed)) break;
    const MonotonicTime deadline =
        core_.now() + kJointCallTime + std::chrono::seconds(call->records.size() / kJointRecordsOfSecond);
    const auto asking = core_.end.Ask(core_.ring->state(), site, feed->link.target, *call, deadline);
    reply = co_await asking;
  }
  if (!reply.ok()) co_return Reply{.why = std::string(reply.status().message())};
  co_return *std::move(reply);
}

}  // namespace henge
