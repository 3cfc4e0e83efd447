#include "sequencer/typed/outage_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "sequencer/typed/alone_round.h"

namespace henge {
namespace {

constexpr Duration kAloneAfter = std::chrono::seconds(1);
// An outage is forgotten once no request has met it for this long.
constexpr Duration kOutageLife = std::chrono::seconds(3);
// During a known outage, the probe for each further partition has this shorter timeout.
constexpr Duration kProbeTimeoutInOutage = std::chrono::milliseconds(100);
constexpr Duration kOutageTick = std::chrono::milliseconds(100);
// A timer that fires this late shows that the process was paused.
constexpr Duration kStandstill = std::chrono::milliseconds(200);

}  // namespace

Completion<Votes> ProbeHolders(SequencerCore& core, PartitionId partition, Duration timeout) {
  return VoteRound::Start(core, {.key = PromiseKey(partition), .kind = VoteKind::kAsk}, {.timeout = timeout});
}

OutageWatch::Holders OutageWatch::SortedHolders(PartitionId partition) const {
  Holders holders = HoldersOf(*core_.ring, partition);
  std::ranges::sort(holders);
  return holders;
}

Task<absl::Status> OutageWatch::Probe(PartitionId partition) {
  const Holders holders = SortedHolders(partition);
  const MonotonicTime begun = core_.env.clock.Now();
  const Duration timeout = outages_.contains(holders) ? kProbeTimeoutInOutage : PeerReach::kSilence;
  const Completion<Votes> probing = ProbeHolders(core_, partition, timeout);
  const Votes probe = co_await probing;
  const MonotonicTime now = core_.env.clock.Now();
  if (probe.status.ok() || probe.refused || now - begun > timeout + kStandstill) {
    End(holders);
    co_return probe.status;
  }
  std::shared_ptr<Outage> outage = outages_[holders];
  if (outage == nullptr) {
    outage = outages_[holders] = std::make_shared<Outage>(Outage{std::min(now - begun, timeout), now, now});
    tasks_.Spawn(Follow(partition, holders, outage));
  }
  outage->needed = now;
  if (now >= next_fallback_probe_) {
    next_fallback_probe_ = now + kAloneAfter;
    ProbeFallbacks(&core_, partition);
  }
  if (outage->silence < kAloneAfter || now - outage->counted > kOutageTick + kStandstill) co_return probe.status;
  co_return absl::FailedPreconditionError(probe.status.message());
}

// Probes the replicas repeatedly, and measures how long the outage lasts. These probes have a longer timeout than those
// made for requests, so replicas that are merely slow answer in time, which ends the outage.
Task<void> OutageWatch::Follow(PartitionId partition, Holders holders, std::shared_ptr<Outage> outage) {
  while (!outage->over) {
    if (core_.draining || !core_.ring->IsOwner(partition, core_.self) || SortedHolders(partition) != holders) break;
    tasks_.Spawn(EndIfAnswered(partition, holders));
    co_await SleepUntil(core_.env.executor, outage->counted + kOutageTick);
    const MonotonicTime now = core_.env.clock.Now();
    if (now - outage->counted > kOutageTick + kStandstill || now - outage->needed > kOutageLife) break;
    outage->silence += kOutageTick;
    outage->counted = now;
  }
  if (!outage->over) End(holders);
}

Task<void> OutageWatch::EndIfAnswered(PartitionId partition, Holders holders) {
  const Completion<Votes> probing = ProbeHolders(core_, partition, kAloneAfter);
  const Votes probe = co_await probing;
  if (probe.status.ok() || probe.refused) End(holders);
}

void OutageWatch::End(const Holders& holders) {
  const auto ended = outages_.extract(holders);
  if (!ended.empty()) ended.mapped()->over = true;
}

void OutageWatch::ForgetAll() {
  for (const auto& [holders, outage] : std::exchange(outages_, {})) outage->over = true;
}

}  // namespace henge
