#include "sequencer/typed/tenure_table.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/model/messages/ballots.h"
#include "core/runtime/timer_await.h"
#include "sequencer/typed/recall.h"

namespace henge {
namespace {

constexpr Duration kMajorityProbePause = std::chrono::milliseconds(200);

}  // namespace

bool SeemsToReachMajority(const SequencerCore& core, PartitionId partition) {
  std::vector<MemberId> holders = HoldersOf(*core.ring, partition);
  std::erase_if(holders, [&core](MemberId holder) {
    return holder != core.self && core.reach.IsSilent(holder, PeerReach::kSilence, core.env.clock.Now());
  });
  return IsQuorum(*core.ring, partition, holders, holders);
}

TenureTable::TenureTable(const TenureParts& parts) : parts_(parts) {
  parts_.core.voter.entries().LinkLoadedKeys(
      {std::bind_front(&TenureTable::HasKeys, this), std::bind_front(&TenureTable::OnOwnWrite, this)});
}

// Returns whether the partition may have keys in memory. That includes the time in which Open() is still running, since
// it loads keys too.
bool TenureTable::HasKeys(PartitionId partition) {
  const Partition* const known = partitions_.Find(partition);
  return known != nullptr && known->loader != nullptr && (!known->serves || Of(partition) != nullptr);
}

void TenureTable::OnOwnWrite(Term term, const RecordKey& key, const std::optional<RecordSummary>& stored) {
  const Partition* const known = partitions_.Find(key.partition);
  if (known == nullptr || known->loader == nullptr) return;
  const Tenure& tenure = known->loader->tenure();
  const bool is_minter = tenure.uses_entries() && tenure.term() == term;
  parts_.keys.OnOwnWrite(key, tenure.id(), is_minter ? stored : std::nullopt);
}

KeyLoaderPtr TenureTable::Of(PartitionId partition) {
  Partition* const known = partitions_.Find(partition);
  if (known == nullptr || !known->serves) return nullptr;
  if (known->loader->tenure().Check().ok()) return known->loader;
  known->serves = false;
  return known->loader = nullptr;
}

StatusCompletion TenureTable::Open(PartitionId partition) {
  StatusCompletions& waiting = partitions_[partition].waiting;
  StatusCompletion opened = waiting.emplace_back();
  if (waiting.size() == 1) parts_.tasks.Spawn(RunOpening(partition));
  return opened;
}

Task<void> TenureTable::RunOpening(PartitionId partition) {
  absl::Status status;
  if (parts_.terms.Of(partition) == nullptr) status = co_await WinTerm(partition);
  Partition& known = partitions_[partition];
  const TermTable::Held* const held = parts_.terms.Of(partition);
  if (held != nullptr && Of(partition) == nullptr) {
    const auto loader = std::make_shared<KeyLoader>(std::make_shared<Tenure>(parts_, partition, held->term));
    known.loader = loader;
    absl::Status settled = co_await SettleEarlierTerms(loader);
    if (settled.ok()) {
      Task<absl::Status> opening = loader->cuts().Open(loader, loader->caught_up());
      settled = co_await opening;
    }
    status = settled.ok() ? settled : absl::UnavailableError(settled.message());
    if (!status.ok()) loader->tenure().End();
    known.serves = known.loader != nullptr;
  }
  TellAll(&known.waiting, status);
}

// Probes the replicas in parallel with the election. The election waits for disk syncs and may be slow. The probe needs
// no sync, so it shows sooner whether the replicas are reachable.
Task<absl::Status> TenureTable::WinTerm(PartitionId partition) {
  SequencerCore& core = parts_.core;
  const StatusCompletion election = parts_.terms.Stand(partition);
  if (!core.ring->IsOwner(partition, core.self) || !core.voter.IsWhole(partition)) co_return co_await election;
  const absl::Status reached = co_await outages_.Probe(partition);
  if (!reached.ok()) co_return reached;
  co_return co_await election;
}

KeyLoaderPtr TenureTable::BeginAlone(PartitionId partition) {
  Partition& known = partitions_[partition];
  if (known.loader != nullptr) known.loader->tenure().End();
  known.loader = std::make_shared<KeyLoader>(std::make_shared<Tenure>(parts_, partition, Term()));
  known.serves = true;
  if (!parts_.core.ring->IsOwner(partition, parts_.core.self)) known.loader->tenure().End();
  parts_.core.env.tracer.Event(Severity::kDebug, "ServingAlone", {{"partition", uint64_t{partition.value()}}});
  parts_.tasks.Spawn(AwaitMajority(known.loader));
  return known.loader;
}

// Waits until a majority answers again, and then stops serving without one. It first replicates the writes made
// meanwhile, so that a client finds its own writes at the next sequencer.
Task<void> TenureTable::AwaitMajority(KeyLoaderPtr loader) {
  SequencerCore& core = parts_.core;
  Tenure& tenure = loader->tenure();
  while (tenure.rejoined.empty()) {
    co_await SleepUntil(core.env.executor, core.env.clock.Now() + kMajorityProbePause);
    if (core.draining || !tenure.Check().ok()) co_return;
    if (!std::exchange(tenure.in_use, false) && !SeemsToReachMajority(core, tenure.partition())) continue;
    const Completion<Votes> probing = VoteRound::Start(core, tenure.Vote(VoteKind::kAsk), {.lingers = true});
    Votes probe = co_await probing;
    if (probe.status.ok() || probe.refused) tenure.rejoined = std::move(probe.heard);
  }
  Task<absl::Status> sharing = loader->Share({tenure.unshared.begin(), tenure.unshared.end()}, {});
  const absl::Status shared = co_await sharing;
  core.env.tracer.Event(Severity::kDebug, "MajorityRejoined", {{"shared", shared.ToString()}});
  tenure.unshared.clear();
  tenure.End();
  outages_.ForgetAll();
}

absl::Status TenureTable::CheckInvariants(PartitionId partition) const {
  const Partition* const known = partitions_.Find(partition);
  if (known == nullptr || known->loader == nullptr) return absl::OkStatus();
  return known->loader->tenure().CheckInvariants();
}

void TenureTable::OnArrival(const RecordKey& key, const Object& record) {
  Partition* const known = partitions_.Find(key.partition);
  if (known != nullptr && known->loader != nullptr) known->loader->TakeArrival(key, record);
}

void TenureTable::OnWrite(const RecordKey& key, const Object& record) {
  Partition* const known = partitions_.Find(key.partition);
  if (known == nullptr || known->loader == nullptr) return;
  const Bucket* const bucket = parts_.core.ring->state().FindBucket(ListedBucketOf(key.bucket));
  if (bucket != nullptr && bucket->typed && parts_.keys.OnWrite(key, record)) known->loader->DoubtOwnCopy();
}

}  // namespace henge
