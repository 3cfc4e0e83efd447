#include "sequencer/typed/cut_receiver.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/messages/ballots.h"
#include "core/model/versions/conflict.h"
#include "core/runtime/timer_await.h"
#include "sequencer/terms/vote_round.h"
#include "sites/model/patches.h"
#include "sites/model/shared_records.h"

namespace henge {
namespace {

// How long a part of a cut waits for an earlier part that it has overtaken. Also how long the answer to the last part
// waits for the cut to be applied.
constexpr Duration kCutWaitMax = std::chrono::milliseconds(1500);
constexpr size_t kTakenCutsKept = 64;
// The stored parts of an incomplete transfer are freed once no part has arrived for this long. The time is long because
// one part may take minutes on a slow link.
constexpr int64_t kStagedCutLifeMs = 3'600'000;
constexpr int64_t kLeftoverAgeMs = 120'000;
constexpr Duration kStagedCutPollInterval = std::chrono::minutes(1);
constexpr Duration kFullDiskPause = std::chrono::seconds(1);
constexpr uint32_t kPartsFreedAtOnce = 8;

int64_t UnixMsOf(const Tenure& tenure) {
  return std::max<int64_t>(tenure.core.env.clock.WallNow().time_since_epoch().count(), 0);
}

// Resets `cut` to an unused entry. Its stored parts are freed soon, unless another cut reuses the entry first.
void Empty(StagedCut* cut) {
  *cut = {.site = cut->site, .sender = cut->sender, .stored = cut->stored, .is_second = cut->is_second};
}

// Returns whether any record in `parcel` holds a value. A nearly full disk still accepts records that only delete.
bool NeedsDiskSpace(const Parcel& parcel) {
  return std::ranges::any_of(parcel.records, [](const SharedRecord& record) {
    const absl::StatusOr<Object> object = Object::Decode(record.object);
    return object.ok() && !std::ranges::all_of(object->siblings(), &Sibling::tombstone);
  });
}

}  // namespace

Task<absl::Status> CutReceiver::Open(Owner owner, bool is_caught_up) {
  const ClusterState& state = tenure_.core.ring->state();
  if (state.level < kLevelOfSiteCuts || (!state.sites.is_site() && state.sites.former_name.empty()))
    co_return absl::OkStatus();
  Task<absl::StatusOr<std::string>> reading = ReadStaged(StagedListKey(tenure_.partition()), !is_caught_up);
  const absl::StatusOr<std::string> list = co_await reading;
  if (!list.ok() || std::exchange(is_open_, true)) co_return list.status();
  staged_ = DecodeFields<std::vector<StagedCut>>(*list).value_or(std::vector<StagedCut>());
  ShowDueBuckets();
  BeginWork(std::move(owner));
  co_return absl::OkStatus();
}

absl::Status CutReceiver::CheckMayTake(const CutPart& part) {
  HENGE_RETURN_IF_ERROR(tenure_.Check());
  const ClusterState& state = tenure_.core.ring->state();
  const Site* const site = state.sites.map.Find(part.site);
  if (!is_open_ || site == nullptr || !site->is_linked() || state.sites.own().behind) {
    return absl::UnavailableError("a member there exchanges no records with this site");
  }
  // A member that has just started may have an outdated disk. Its joint floor, the age limit for records from other
  // sites, could then let erased values back in (P24).
  if (tenure_.core.reaping.doubts.Has(tenure_.partition()))
    return absl::UnavailableError("a member there has just started");
  return CheckKnowsBuckets(state, part.parcel);
}

JointEra CutReceiver::Floor() const {
  const SiteState& sites = tenure_.core.ring->state().sites;
  return ShipmentFloor(tenure_.core.reaping.eras.Of(tenure_.partition()), sites.is_site() ? sites.own().generation : 0);
}

bool CutReceiver::HasPredecessor(const CutPart& part) {
  if (part.index > 0) return CountStaged(part) >= part.index;
  return part.after == 0 || std::ranges::count(taken_, part.after) > 0;
}

Task<void> CutReceiver::AwaitChange(MonotonicTime until) {
  waiting_.erase(std::remove_if(waiting_.begin(), waiting_.end(), std::mem_fn(&StatusCompletion::is_set)),
                 waiting_.end());
  const StatusCompletion change = NextChange();
  const CompleteAt<absl::Status> late(tenure_.core.env.executor, change, until, absl::OkStatus());
  [[maybe_unused]] const absl::Status changed = co_await change;
}

void CutReceiver::NoteChange() {
  if (waiting_.empty()) return;
  tenure_.core.env.executor.Post(
      [waiting = std::exchange(waiting_, {})]() mutable { TellAll(&waiting, absl::OkStatus()); });
}

void CutReceiver::NoteTaken(uint64_t cut) {
  if (taken_.size() == kTakenCutsKept) taken_.erase(taken_.begin());
  taken_.push_back(cut);
  NoteChange();
}

Task<absl::StatusOr<CutPart::End>> CutReceiver::Take(Owner owner, CutPart part) {
  if (!tenure_.uses_entries()) co_return absl::UnavailableError("too few of its members answer");
  // Open() hasn't run yet if the cluster became a site, or was upgraded, after this node began to serve the partition.
  if (!is_open_) {
    const absl::Status opened = co_await Open(owner, /*is_caught_up=*/false);
    if (!opened.ok()) co_return opened;
  }
  if (part.is_outline) {
    if (absl::Status may = CheckMayTake(part); !may.ok()) co_return may;
    co_return co_await sources_.AnswerOutline(&part);
  }
  const Clock& clock = tenure_.core.env.clock;
  const MonotonicTime until = clock.Now() + kCutWaitMax;
  while (!HasPredecessor(part) && !part.only_asks && clock.Now() < until) co_await AwaitChange(until);
  if (std::ranges::any_of(part.parcel.records, IsPatch) && HasPredecessor(part)) {
    const absl::StatusOr<bool> fits = co_await RebuildPatches(&part);
    if (!fits.ok()) co_return fits.status();
    if (!*fits) co_return CutPart::End{.answer = Answer::kUnpatched};
  }
  if (absl::Status may = CheckMayTake(part); !may.ok()) co_return may;
  const JointEra stamp = part.parcel.stamp;
  absl::StatusOr<Answer> answer = Answer::kLost;
  if (stamp >= Floor() && HasPredecessor(part)) {
    Task<absl::StatusOr<Answer>> taking =
        part.is_whole() ? TakeWhole(std::move(part)) : TakeStaged(owner, std::move(part));
    answer = co_await taking;
  } else if (stamp >= Floor() && part.index > 0 && !part.only_asks) {
    answer = Answer::kMissing;
  }
  if (!answer.ok()) co_return answer.status();
  CutPart::End end{.answer = *answer};
  if (end.answer == Answer::kLost && stamp < Floor()) {
    end.floor = Floor();
    end.why = "deleted records were erased there since the shipment was read";
  }
  co_return end;
}

// A patch may refer to bytes that the previous cut (transfer from the other site) has brought. So this first waits
// until this node's replica has applied that cut.
Task<absl::StatusOr<bool>> CutReceiver::RebuildPatches(CutPart* part) {
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  if (part->after != 0 && part->index == 0) {
    const StatusCompletion catching_up = tenure_.AddArrivals({}, /*stores=*/false, {});
    if (absl::Status applied = co_await catching_up; !applied.ok()) co_return applied;
  }
  co_return co_await sources_.Rebuild(part);
}

// Replaces each arriving record with this node's own record, if the own record already includes it. The other replicas
// don't check the parcel's age, so an old value could otherwise come back at a replica that has just erased its
// tombstone. A tombstone is erased only if all owners hold it, so this node has it too, and replicates it instead of
// the old value (S9).
Task<absl::StatusOr<std::vector<ScannedRecord>>> CutReceiver::Prepare(Parcel parcel) {
  std::vector<ScannedRecord> records = LocalRecords(tenure_.core.ring->state(), std::move(parcel));
  std::vector<RecordKey> names(records.size());
  std::ranges::transform(records, names.begin(), &ScannedRecord::key);
  const auto reading = ReadOwnRecords(tenure_.core, tenure_.partition(), std::move(names));
  absl::StatusOr<std::vector<std::string>> own = co_await reading;
  if (!own.ok()) co_return own.status();
  for (size_t i = 0; i < records.size(); ++i) {
    const absl::StatusOr<Object> theirs = Object::Decode(records[i].object);
    if (!theirs.ok()) co_return theirs.status();
    if ((*own)[i].empty()) continue;
    const absl::StatusOr<Object> ours = Object::Decode((*own)[i]);
    if (ours.ok() && RecordIncludes(ConflictPolicy::kSiblings, *ours, *theirs))
      records[i].object = std::move((*own)[i]);
  }
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  co_return records;
}

Task<absl::StatusOr<CutPart::Answer>> CutReceiver::TakeWhole(CutPart part) {
  const bool stores = NeedsDiskSpace(part.parcel);
  if (absl::Status admitted = tenure_.core.local.AdmitWrite(/*tombstone=*/!stores); !admitted.ok()) co_return admitted;
  Tenure::Age age = tenure_.BeginAge();
  const JointEra stamp = part.parcel.stamp;
  absl::StatusOr<std::vector<ScannedRecord>> records = co_await Prepare(std::move(part.parcel));
  if (!records.ok()) co_return records.status();
  if (stamp < Floor()) co_return Answer::kLost;
  const StatusCompletion applying = tenure_.AddArrivals(*std::move(records), stores, std::move(age));
  NoteTaken(part.cut);
  if (absl::Status applied = co_await applying; !applied.ok()) co_return applied;
  co_return Answer::kDone;
}

// ---- Staging ----

StagedCut* CutReceiver::Find(SiteId site, uint64_t cut) {
  for (StagedCut& staged : staged_) {
    if (staged.site == site && staged.cut == cut && staged.parts > 0) return &staged;
  }
  return nullptr;
}

// Returns the entry of `staged_` in which to collect the parts of a new cut. The sender's longest unfinished cut is not
// overwritten, because the new cut's patches can reuse its bytes.
StagedCut& CutReceiver::PlaceFor(const CutPart& part) {
  std::vector<StagedCut*> own;
  for (StagedCut& cut : staged_) {
    if (cut.site == part.site && cut.sender == part.sender) own.push_back(&cut);
  }
  const auto unfinished_parts = [](const StagedCut* cut) { return cut->is_complete ? 0 : cut->parts; };
  if (own.size() > 1 || (own.size() == 1 && unfinished_parts(own.front()) == 0))
    return *std::ranges::min(own, {}, unfinished_parts);
  const bool is_second = !own.empty() && !own.front()->is_second;
  return staged_.emplace_back(StagedCut{.site = part.site, .sender = part.sender, .is_second = is_second});
}

// Another sender's unfinished cut is freed only after kLeftoverAgeMs, because that sender may just be waiting for the
// cut of `part` to end.
void CutReceiver::GiveUpLeftovers(const CutPart& part) {
  for (StagedCut& cut : staged_) {
    const bool is_abandoned = cut.sender == part.sender || UnixMsOf(tenure_) - cut.changed_at_ms > kLeftoverAgeMs;
    if (cut.site == part.site && cut.cut != part.cut && !cut.is_complete && is_abandoned) Empty(&cut);
  }
  NoteChange();
}

uint32_t CutReceiver::CountStaged(const CutPart& part) {
  const StagedCut* const cut = Find(part.site, part.cut);
  return cut != nullptr ? cut->parts : 0;
}

Task<absl::StatusOr<CutPart::Answer>> CutReceiver::TakeStaged(Owner owner, CutPart part) {
  const auto is_due = [&] {
    return std::ranges::any_of(staged_, [&part](const StagedCut& cut) {
      return cut.site == part.site && (cut.sender == part.sender || cut.cut == part.cut) && cut.is_due();
    });
  };
  if (part.index == CountStaged(part)) {
    if (is_due()) co_return Answer::kWorking;
    if (part.only_asks) co_return Answer::kMissing;
    if (absl::Status admitted = tenure_.core.local.AdmitWrite(!NeedsDiskSpace(part.parcel)); !admitted.ok()) {
      GiveUpLeftovers(part);
      co_return admitted;
    }
    const StatusCompletion staging = Stage(part);
    part.parcel.records.clear();
    BeginWork(std::move(owner));
    if (absl::Status staged = co_await staging; !staged.ok()) co_return staged;
    if (!part.is_last) co_return Answer::kDone;
  }
  const Clock& clock = tenure_.core.env.clock;
  const MonotonicTime until = clock.Now() + kCutWaitMax;
  while (part.is_last && is_due() && clock.Now() < until) co_await AwaitChange(until);
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  if (part.index >= CountStaged(part)) co_return Answer::kLost;
  if (part.is_last && is_due()) co_return Answer::kWorking;
  // `staged_` also counts parts that are not on the disks yet, so the answer waits until the parts are durable.
  const StatusCompletion catching_up = tenure_.AddArrivals({}, /*stores=*/false, {});
  if (absl::Status durable = co_await catching_up; !durable.ok()) co_return durable;
  co_return Answer::kDone;
}

StatusCompletion CutReceiver::Stage(const CutPart& part) {
  StagedCut* const cut = part.index == 0 ? &PlaceFor(part) : Find(part.site, part.cut);
  HENGE_CHECK(cut != nullptr);
  if (part.index == 0) Empty(cut);
  cut->cut = part.cut;
  cut->stored = std::max(cut->stored, ++cut->parts);
  cut->is_complete = part.is_last;
  cut->changed_at_ms = UnixMsOf(tenure_);
  for (const SharedRecord& record : part.parcel.records) {
    const Bucket* const bucket = tenure_.core.ring->state().FindBucket(record.share);
    // `cut->buckets` lists the buckets whose commands wait while the cut is applied. A bucket that only this site
    // writes is left out. That tells ApplyNextPart() that the bucket's commands may have deleted keys meanwhile.
    if (bucket == nullptr || bucket->role == SiteRole::kOnlyWriter) continue;
    if (std::ranges::count(cut->buckets, bucket->id) == 0) cut->buckets.push_back(bucket->id);
  }
  if (part.is_last) GiveUpLeftovers(part);
  std::vector<ScannedRecord> records;
  records.push_back(MakeRecord(StagedPartKey(tenure_.partition(), *cut, part.index), EncodeFields(part)));
  NoteChange();
  return Store(std::move(records), NeedsDiskSpace(part.parcel), tenure_.BeginAge());
}

ScannedRecord CutReceiver::MakeRecord(RecordKey key, std::string value) {
  Sibling version;
  version.value = std::move(value);
  // The version is made under the same actor (writer id) as the records that hold pending batches. Under the actor of
  // the term promise, the version could get the same ballot and dot as a promise, and dots must be unique.
  const RecordKey minter{key.partition, BucketId(kPageBucketBit), ""};
  const Object record = RecordUnder(tenure_.terms.NextBallot(key.partition), minter, std::move(version));
  return {std::move(key), record.Encode()};
}

StatusCompletion CutReceiver::Store(std::vector<ScannedRecord> records, bool stores, Tenure::Age age) {
  records.push_back(MakeRecord(StagedListKey(tenure_.partition()), EncodeFields(staged_)));
  return tenure_.AddArrivals(std::move(records), stores, std::move(age));
}

Task<absl::StatusOr<std::string>> CutReceiver::ReadStaged(RecordKey key, bool asks_holders) {
  const auto reading = ReadOwnRecords(tenure_.core, tenure_.partition(), std::vector(1, key));
  absl::StatusOr<std::vector<std::string>> copies = co_await reading;
  if (!copies.ok()) co_return copies.status();
  if (absl::Status holds = tenure_.Check(); !holds.ok()) co_return holds;
  if (asks_holders) {
    const LoadRequest load{std::vector(1, key), std::vector(1, ObjectDigest(copies->front()))};
    const Completion<Votes> round = VoteRound::Start(tenure_.core, tenure_.Vote(VoteKind::kLoad, load.Encode()));
    const Votes votes = co_await round;
    if (!votes.status.ok()) co_return votes.status;
    for (const Votes::Answer& answer : votes.answers) {
      absl::StatusOr<LoadReply> reply = LoadReply::Decode(answer.reply.object);
      if (!reply.ok()) co_return reply.status();
      copies->push_back(std::move(reply->objects.front()).value_or(""));
    }
  }
  Object newest;
  for (const std::string& bytes : *copies) {
    absl::StatusOr<Object> copy = bytes.empty() ? Object() : Object::Decode(bytes);
    if (!copy.ok()) co_return copy.status();
    if (copy->MaxHlc() > newest.MaxHlc()) newest = *std::move(copy);
  }
  co_return newest.siblings().empty() ? std::string() : newest.siblings().front().value;
}

// ---- Applying ----

void CutReceiver::BeginWork(Owner owner) {
  if (!staged_.empty() && !std::exchange(works_, true)) tenure_.tasks.Spawn(Work(std::move(owner)));
}

void CutReceiver::ShowDueBuckets() {
  std::vector<BucketId> buckets;
  for (const StagedCut& cut : staged_) {
    if (!cut.is_due()) continue;
    std::ranges::copy(BucketsAwaiting(cut, tenure_.core.ring->state(), tenure_.partition()),
                      std::back_inserter(buckets));
  }
  if (std::exchange(tenure_.half_filled, buckets) != buckets) NoteChange();
}

Task<void> CutReceiver::Work([[maybe_unused]] Owner owner) {
  SequencerCore& core = tenure_.core;
  const auto is_idle = [this](const StagedCut& cut) {
    return std::abs(UnixMsOf(tenure_) - cut.changed_at_ms) > kStagedCutLifeMs;
  };
  while (!staged_.empty() && !core.draining && tenure_.Check().ok()) {
    ShowDueBuckets();
    const auto due = std::ranges::find_if(staged_, &StagedCut::is_due);
    const auto idle = std::ranges::find_if(staged_, is_idle);
    absl::Status status;
    if (!core.local.AdmitWrite(/*tombstone=*/true).ok()) {
      co_await AwaitChange(core.env.clock.Now() + kFullDiskPause);
    } else if (due != staged_.end()) {
      Task<absl::Status> applying = ApplyNextPart(*due);
      status = co_await applying;
    } else if (idle != staged_.end()) {
      const StatusCompletion freeing = Free(*idle);
      status = co_await freeing;
    } else {
      co_await AwaitChange(core.env.clock.Now() + kStagedCutPollInterval);
    }
    if (!status.ok()) tenure_.End();
  }
  works_ = false;
  NoteChange();
}

Task<absl::Status> CutReceiver::ApplyNextPart(StagedCut cut) {
  SequencerCore& core = tenure_.core;
  const RecordKey key = StagedPartKey(tenure_.partition(), cut, cut.applied);
  // The last parts may still be on their way to the disks.
  if (cut.applied == 0) {
    const StatusCompletion catching_up = tenure_.AddArrivals({}, /*stores=*/false, {});
    if (absl::Status durable = co_await catching_up; !durable.ok()) co_return durable;
  }
  const absl::StatusOr<std::string> bytes = co_await ReadStaged(key, /*asks_holders=*/true);
  if (!bytes.ok()) co_return bytes.status();
  CutPart part = DecodeFields<CutPart>(*bytes).value_or(CutPart());
  const JointEra stamp = part.parcel.stamp;
  Tenure::Age age = tenure_.BeginAge();
  absl::StatusOr<std::vector<ScannedRecord>> records = co_await Prepare(std::move(part.parcel));
  if (!records.ok()) co_return records.status();
  StagedCut* const present = Find(cut.site, cut.cut);
  HENGE_CHECK(present != nullptr);  // S32: nothing replaces a complete cut
  if (part.cut != cut.cut) {
    // A stored part vanishes only if a majority loses its disks. The sender then starts the transfer again with a new
    // cut.
    core.env.tracer.Event(Severity::kError, "StagedCutLost", {{"partition", uint64_t{key.partition.value()}}});
    Empty(present);
    co_return absl::OkStatus();
  }
  // Records older than the floor are dropped, because they could bring back erased values. Nothing is lost: the joint
  // round that raised the floor has made their site deliver them another way. A removed site took no part in that
  // round, so its records are kept where that is safe: in those of `cut.buckets` that only this site writes. All
  // commands of those buckets have been waiting, so nobody can have deleted a key there.
  if (stamp < Floor()) {
    const ClusterState& state = core.ring->state();
    const Site* const site = state.sites.map.Find(cut.site);
    std::erase_if(*records, [&](const ScannedRecord& record) {
      const Bucket* const bucket = state.FindShared(record.key.bucket);
      if (site == nullptr || !site->is_removed() || bucket == nullptr) return true;
      return bucket->role != SiteRole::kOnlyWriter || std::ranges::count(cut.buckets, bucket->id) == 0;
    });
  }
  ++present->applied;
  records->push_back(MakeRecord(key, ""));
  // No free disk space is needed, because erasing the staged part frees as much as its records take.
  const StatusCompletion applying = Store(*std::move(records), /*stores=*/false, std::move(age));
  if (!present->is_due()) NoteTaken(cut.cut);
  co_return co_await applying;
}

StatusCompletion CutReceiver::Free(StagedCut& cut) {
  if (cut.applied == cut.stored) cut.stored = 0;
  Empty(&cut);
  std::vector<ScannedRecord> records;
  while (cut.stored > 0 && records.size() < kPartsFreedAtOnce) {
    --cut.stored;
    records.push_back(MakeRecord(StagedPartKey(tenure_.partition(), cut, cut.stored), ""));
  }
  std::erase_if(staged_, [](const StagedCut& one) { return one.stored == 0; });
  return Store(std::move(records), /*stores=*/false, tenure_.BeginAge());
}

}  // namespace henge
