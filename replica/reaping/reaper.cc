#include "replica/reaping/reaper.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/typed_value.h"
#include "replica/model/reapable.h"
#include "storage/records/key_format.h"

namespace henge {
namespace {

constexpr uint64_t kRoundBytes = 8 << 10;  // without its records (kReapRecordBytes)
// Rounds may always go so many times as fast as clients delete now, or the store would grow for ever.
constexpr double kPaceOfDeletes = 3;
constexpr Duration kCountTime = std::chrono::seconds(10);  // between two counts of these deletes
// Rounds that begin within this time share their messages and syncs. A group takes no more rounds once it has so many
// records: clients' requests wait while they are read or erased.
constexpr Duration kGroupTime = std::chrono::milliseconds(1);
constexpr size_t kGroupRecordsMax = 512;
// While keys are deleted all the time, rounds rest for as long as they have worked, so that each finds more records.
constexpr Duration kRestMax = std::chrono::seconds(30);
// A partition rests for up to so many intervals. Its owners may differ for long, as where one has a wrong clock.
constexpr int kSetbackIntervalsMax = 6;
// Of one job for held heads. The sequencer loads their pages, and clients' jobs share its batches.
constexpr size_t kTouchKeysMax = 32;
constexpr size_t kTouchExpiredKeysMax = 1024;
// Among the held heads of one Find(). Each failure may take a timeout, during which no round begins in the partition.
constexpr int kTouchFailuresMax = 2;

// While a partition has a backlog, its pages grow until they have this many records. With fewer, clients could write
// more records in a turn of the loop than the reaper reads. The pages of all partitions that are being read share the
// bytes.
constexpr size_t kPageRecordsUsual = 2048;
constexpr size_t kAllPagesBytesMax = size_t{16} << 20;

// A string may have replaced the collection, or a concurrent delete may hide it.
bool HasLeftItsPages(const Object& head, int64_t now_ms) {
  const absl::StatusOr<TypedValue> value = ReadTypedValue(head, now_ms);
  return value.ok() && !IsCollection(value->type) && !value->in_pieces;
}

}  // namespace

Reaper::Reaper(ReapingOptions options, AntiEntropyPlace place, ShardEnvironment environment, StoreEngine& engine,
               ReapMember& member, ReapBooks& books, ReapingFigures& figures, ReapBudgets budgets, RingPtr ring,
               std::function<void(PartitionId)> behind)
    : options_(options),
      place_(place),
      env_(environment),
      engine_(engine),
      member_(member),
      books_(books),
      figures_(figures),
      budgets_(budgets),
      ring_(std::move(ring)),
      liveness_(std::make_shared<const LivenessSnapshot>()),
      phases_(options_, place.self, environment, member, books, ring_, std::move(behind)),
      watch_(environment, engine, books, figures, [this](BucketId bucket) { return FindReapable(bucket); }) {}

void Reaper::Start() {
  counted_at_ = env_.clock.Now();
  if (!options_.enabled || engine_.tree_key() == ClusterId{}) return;
  for (uint32_t p = place_.shard; p < kPartitionCount; p += place_.shards) {
    const PartitionId partition(static_cast<uint16_t>(p));
    if (engine_.ReadRoot(partition) != 0) books_.places.NoteAll(partition);
  }
  scope_.Spawn(Run());
}

// The first owner, so that the members share the work.
bool Reaper::Leads(PartitionId partition) const {
  const std::span<const MemberId> owners = ring_->Owners(partition);
  return !owners.empty() && owners[0] == place_.self;
}

std::optional<ReapWait> Reaper::Hindrance(PartitionId partition) const {
  if (ring_->MoveOf(partition) != nullptr) return ReapWait{.why = ReapHold::kMove};
  for (const Member& member : ring_->state().members) {
    if (TakesPart(member) && member.id != place_.self && liveness_->Of(member.id) != Liveness::kAlive) {
      return ReapWait{.why = ReapHold::kDown, .member = member.id};
    }
  }
  return std::nullopt;
}

// A member that is only suspected counts as up: that happens under the very load that needs a throttle.
const Bucket* Reaper::FindReapable(BucketId bucket) const {
  const ClusterState& state = ring_->state();
  if (stopped_ || !state.moves.empty() || state.FindSwap(bucket) != nullptr) return nullptr;
  if (state.FindShared(bucket) != nullptr && (joint_ == nullptr || !joint_->AreAllSitesReady())) return nullptr;
  for (const Member& member : state.members) {
    if (TakesPart(member) && liveness_->Of(member.id) == Liveness::kDead) return nullptr;
  }
  return state.FindBucket(bucket);
}

void Reaper::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  phases_.UpdateRing(ring_);
  for (auto& [partition, wait] : waits_) {
    if (wait.why == ReapHold::kMove && ring_->MoveOf(partition) == nullptr) {
      wait = Hindrance(partition).value_or(ReapWait());
    }
  }
}

void Reaper::UpdateLiveness(LivenessPtr liveness) {
  const LivenessPtr former = std::exchange(liveness_, std::move(liveness));
  for (auto& [partition, wait] : waits_) {
    if (wait.why != ReapHold::kDown || former->Of(wait.member) == Liveness::kAlive) continue;
    if (liveness_->Of(wait.member) == Liveness::kAlive) wait = Hindrance(partition).value_or(ReapWait());
  }
}

ReapOutlook Reaper::OutlookOf(PartitionId partition) const {
  ReapOutlook outlook;
  const auto wait = waits_.find(partition);
  if (wait != waits_.end()) outlook.wait = wait->second;
  const auto setback = setbacks_.find(partition);
  const MonotonicTime next = setback == setbacks_.end() ? next_look_ : std::max(next_look_, setback->second.until);
  const Duration left = std::max(next - env_.clock.Now(), Duration{0});
  outlook.next_round_ms = static_cast<uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
  return outlook;
}

void Reaper::FillQueue() {
  queue_.clear();
  ResumeDeferred();
  for (PartitionId partition : books_.places.Due(env_.clock.WallNow().time_since_epoch().count())) {
    // A member that copies the partition may lead there soon.
    if (!ring_->Holds(partition, place_.self)) books_.places.Drop(partition);
    if (Leads(partition)) queue_.push_back(partition);
  }
  std::erase_if(waits_, [this](const auto& wait) {
    return !std::binary_search(queue_.begin(), queue_.end(), wait.first) && !deferred_.contains(wait.first);
  });
  std::erase_if(setbacks_, [this](const auto& setback) {
    return !std::binary_search(queue_.begin(), queue_.end(), setback.first);
  });
}

Task<void> Reaper::Run() {
  Duration rest{0};
  while (!stopped_) {
    const auto span = static_cast<uint64_t>(std::max<int64_t>(options_.interval.count(), 1));
    const Duration pause = options_.interval / 2 + Duration(static_cast<int64_t>(env_.random.Next64() % span));
    next_look_ = env_.clock.Now() + std::max(pause, rest);
    co_await SleepUntil(env_.executor, next_look_);
    watch_.Check();
    FillQueue();
    std::vector<Completion<bool>> ends(std::min(queue_.size(), options_.rounds_at_once));
    for (const Completion<bool>& end : ends) scope_.Spawn(Work(end));
    for (const Completion<bool>& end : ends) co_await end;
    figures_.due = waits_.size();
    rest = std::min<Duration>(env_.clock.Now() - next_look_, kRestMax);
    // A full round would find no more records after a rest.
    if (std::exchange(has_backlog_, false)) rest = Duration{0};
  }
}

Task<void> Reaper::Work(Completion<bool> end) {
  ++workers_;
  while (!queue_.empty() && !stopped_) {
    const PartitionId partition = queue_.front();
    queue_.pop_front();
    figures_.due = queue_.size() + 1;
    co_await Reap(partition);
  }
  --workers_;
  end.Set(true);
}

Task<void> Reaper::Reap(PartitionId partition) {
  std::optional<ReapWait> hindrance = Hindrance(partition);
  const auto known = waits_.find(partition);
  if (hindrance.has_value() && known != waits_.end()) {
    known->second = *hindrance;
    books_.backlogs.erase(partition);
    co_return;
  }
  const auto setback = setbacks_.find(partition);
  if (setback != setbacks_.end() && env_.clock.Now() < setback->second.until) co_return;
  ReapPlaces::Segments segments = books_.places.Take(partition, env_.clock.WallNow().time_since_epoch().count());
  std::string cursor;
  bool differs = false;
  while (segments.any() && !stopped_) {
    Found found = co_await Find(partition, segments, cursor);
    if (found.size() == 0) break;
    hindrance = Hindrance(partition);  // it may have changed meanwhile
    // Operators learn of the records that wait, and only of those.
    if (hindrance.has_value()) waits_[partition] = *hindrance;
    RoundEnd end = hindrance.has_value() ? RoundEnd::kFailed : RoundEnd::kDone;
    const size_t records = found.size();
    // The time that a round waits for its budget says nothing about its speed.
    if (!hindrance.has_value()) co_await AwaitTurn(records);
    if (found.is_full) books_.backlogs[partition].NoteRoundBegin();
    if (!hindrance.has_value()) {
      if (!found.records.empty()) end = co_await RoundAlone(partition, std::move(found.records));
      if (!found.shared.empty()) co_await ReapShared(partition, std::move(found.shared));
      co_await TouchHeld(std::move(found.held), kTouchKeysMax);
      co_await TouchHeld(std::move(found.expired), kTouchExpiredKeysMax);
    }
    if (end == RoundEnd::kFailed) {
      books_.places.Add(partition, segments);
      if (found.is_full) books_.backlogs[partition].NoteFailure();
      if (!hindrance.has_value()) NoteSetback(partition);
      co_return;
    }
    if (found.is_full) {
      books_.backlogs[partition].NoteFullRound(records);
      has_backlog_ = true;
      watch_.Check();  // this pass may take minutes
    }
    // A few busy records must not delay the rest of the partition.
    differs = differs || end == RoundEnd::kPartly;
    segments = found.left;
    cursor = std::move(found.cursor);
  }
  NoteEnd(partition);
  if (differs) co_return NoteSetback(partition);
  if (!deferred_.contains(partition)) waits_.erase(partition);
  setbacks_.erase(partition);
}

void Reaper::NoteSetback(PartitionId partition) {
  Setback& setback = setbacks_[partition];
  setback.until = env_.clock.Now() + setback.pause;
  setback.pause = std::min(2 * setback.pause + options_.interval / 2, kSetbackIntervalsMax * options_.interval);
}

// ---- Finding records ----

void Reaper::Consider(const RecordKey& key, const StoredRecord& stored, Found* found) {
  absl::StatusOr<Object> object = Object::Decode(stored.object);
  if (!object.ok() || ring_->state().FindBucket(ListedBucketOf(key.bucket)) == nullptr) return;
  if (ring_->state().IsDropped(key.bucket, key.partition)) return;
  const int64_t now_ms = env_.clock.WallNow().time_since_epoch().count();
  const bool reapable = IsReapable(*object, now_ms);
  const Bucket* const shared = ring_->state().FindShared(key.bucket);
  if (shared != nullptr && shared->typed && !reapable && object->siblings().size() > 1) {
    ConsiderSiblings(key, stored, found);
    books_.places.Note(ReapPlaces::PlaceOf(key, *object));
  } else if (ring_->state().IsCopied(key.bucket, key.partition)) {
    books_.places.Note(ReapPlaces::PlaceOf(key, *object));  // T48: a conversion has to copy the deletes, too
  } else if (member_.IsHeld(key.bucket, *object)) {
    if (reapable || HasLeftItsPages(*object, now_ms)) {
      (HoldsPages(*object) ? found->held : found->expired).push_back(key);
      found->key_bytes += key.key.size();
      books_.places.Note(ReapPlaces::Place{key.partition, SegmentOf(key.bucket, key.key)});
    } else {
      Fold(&*object);  // only its expiry is a reason to look again
      books_.places.Note(ReapPlaces::PlaceOf(key, *object));
    }
  } else if (reapable || FoldableEntries(*object) >= kFoldEntriesMin) {
    if (shared != nullptr) return ConsiderShared(key, stored, *object, found);
    const uint64_t hash = RecordHash(engine_.tree_key(), key.bucket, key.key, stored.object);
    found->key_bytes += key.key.size();
    found->records.push_back({.bucket = key.bucket, .key = key.key, .hash = hash, .fold = !reapable});
  } else {
    books_.places.Note(ReapPlaces::PlaceOf(key, *object));  // it may expire later
  }
}

void Reaper::NoteEnd(PartitionId partition) {
  const auto backlog = books_.backlogs.find(partition);
  if (backlog == books_.backlogs.end()) return;
  backlog->second.NoteEnd();
  if (backlog->second.is_over()) books_.backlogs.erase(backlog);
}

// Reads the partition from the first wanted segment to the last, and skips the longer gaps.
Task<Reaper::Found> Reaper::Find(PartitionId partition, ReapPlaces::Segments segments, std::string cursor) {
  Found found{.records = {}, .held = {}, .left = segments, .cursor = {}};
  const auto passed = [&found](int segment) {
    for (int s = 0; s < segment; ++s) found.left.reset(static_cast<size_t>(s));
  };
  const PartitionTree tree = engine_.ReadTree(partition);
  for (int segment = 0; segment < kTreeLeaves; ++segment) {
    if (tree.leaf(static_cast<uint8_t>(segment)) == 0) found.left.reset(static_cast<size_t>(segment));
  }
  const auto known = books_.backlogs.find(partition);
  const ReapBacklog backlog = known == books_.backlogs.end() ? ReapBacklog() : known->second;
  size_t page_bytes = options_.page_bytes;
  while (found.left.any() && !stopped_) {
    int next = 0;
    while (!found.left[static_cast<size_t>(next)]) ++next;
    cursor = std::max(cursor, SegmentBegin({partition, static_cast<uint8_t>(next)}));
    Completion<absl::StatusOr<StoreEngine::Page>> read;
    engine_.Scan(partition, cursor, page_bytes, env_.executor,
                 [read](absl::StatusOr<StoreEngine::Page> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await read;
    if (!page.ok()) {
      books_.places.Add(partition, found.left);
      found.left.reset();
      break;
    }
    uint64_t bytes = 0;
    for (const auto& [key, stored] : page->items) {
      const uint8_t segment = SegmentOf(key.bucket, key.key);
      const size_t found_before = found.size();
      if (found.left[segment]) Consider(key, stored, &found);
      // The rounds pay for their own records. The budget of the reads doesn't keep up with the clients.
      if (found.size() == found_before) bytes += stored.object.size();
      found.is_full = found.size() - found.shared.size() >= backlog.RecordsMax(options_.records_max) ||
                      found.shared.size() >= backlog.RecordsMax(options_.joint_records_max) ||
                      found.key_bytes >= ReapBacklog::kKeyBytesMax;
      if (found.is_full) {
        passed(segment);
        found.cursor = StorageKey(key);
        co_return found;
      }
    }
    const Duration wait = budgets_.reads.Take(bytes, env_.clock.Now());
    if (wait > Duration{0}) co_await SleepUntil(env_.executor, env_.clock.Now() + wait);
    if (page->done) {
      found.left.reset();
      break;
    }
    if (!backlog.is_over() && page->items.size() < kPageRecordsUsual)
      page_bytes = std::max(options_.page_bytes, std::min(2 * page_bytes, kAllPagesBytesMax / workers_));
    cursor = std::move(page->cursor);
    passed(LeafOfKey(cursor).segment);
  }
  co_return found;
}

// A batch that fails is repeated at the next look.
Task<void> Reaper::TouchHeld(std::vector<RecordKey> held, size_t job_keys) {
  std::ranges::sort(held);
  held.erase(std::unique(held.begin(), held.end()), held.end());
  int failures = 0;
  for (size_t next = 0; next < held.size() && failures < kTouchFailuresMax;) {
    const RingPtr ring = ring_;
    const Bucket* const bucket = ring->state().FindBucket(held[next].bucket);
    if (bucket == nullptr) break;
    std::vector<std::string> keys;
    for (; next < held.size() && held[next].bucket == bucket->id && keys.size() < job_keys; ++next) {
      keys.emplace_back(ClientKey(*bucket, held[next].key));
    }
    if (stopped_) break;
    Task<absl::Status> touching = touch_(bucket->name, std::move(keys));
    const absl::Status touched = co_await std::move(touching);
    if (!touched.ok()) ++failures;
  }
}

// ---- Rounds ----

void Reaper::KeepUp() {
  const MonotonicTime now = env_.clock.Now();
  if (now - counted_at_ < kCountTime) return;
  const double seconds = std::chrono::duration<double>(now - std::exchange(counted_at_, now)).count();
  const auto deletes = static_cast<double>(books_.deletes - std::exchange(counted_, books_.deletes));
  budgets_.rounds.KeepUpWith(kPaceOfDeletes * kReapRecordBytes * deletes / seconds);
}

Task<void> Reaper::AwaitTurn(size_t records) {
  for (;;) {
    KeepUp();
    const MonotonicTime now = env_.clock.Now();
    if (now < joined_until_ && group_records_ < kGroupRecordsMax) break;
    if (now >= next_group_) {
      next_group_ = now + budgets_.rounds.Take(0, now);
      if (next_group_ == now) {
        joined_until_ = now + kGroupTime;
        group_records_ = 0;
        break;
      }
    }
    co_await SleepUntil(env_.executor, next_group_);
  }
  group_records_ += records;
  const uint64_t bytes = kRoundBytes + kReapRecordBytes * records;
  budgets_.rounds.Take(bytes, env_.clock.Now());
  // This marks the time until the round is paid for as busy. A slow request in it would otherwise count as usual.
  budgets_.rounds.Take(0, env_.clock.Now());
  const std::chrono::duration<double> length(static_cast<double>(bytes) / budgets_.rounds.rate());
  next_group_ += std::chrono::duration_cast<Duration>(length);
}

bool Reaper::KeepProved(PartitionId partition, const std::vector<uint32_t>& votes, size_t owners, Records* records) {
  HENGE_CHECK(votes.size() == records->size());  // P20: each record has its own proof
  Records proved;
  bool differs = false;
  for (size_t i = 0; i < records->size(); ++i) {
    ReapRecord& record = (*records)[i];
    if (votes[i] == owners) {
      proved.push_back(std::move(record));
      continue;
    }
    books_.places.Note(ReapPlaces::Place{partition, SegmentOf(record.bucket, record.key)});
    // Without even this node's vote it was written again, as the pages of a queue are all the time.
    differs = differs || votes[i] > 0;
  }
  *records = std::move(proved);
  return differs;
}

Task<Reaper::RoundEnd> Reaper::RoundAlone(PartitionId partition, Records records) {
  const MonotonicTime until = env_.clock.Now() + options_.patience;
  while (!stopped_ && env_.clock.Now() < until) {
    if (phases_.Enter(partition)) {
      const RoundEnd end = co_await Round(partition, std::move(records));
      phases_.Leave(partition);
      co_return end;
    }
    co_await SleepUntil(env_.executor, env_.clock.Now() + options_.poll);
  }
  co_return RoundEnd::kFailed;
}

Task<Reaper::RoundEnd> Reaper::Round(PartitionId partition, Records records) {
  const PartitionEras& ours = books_.eras.Of(partition);
  ReapRequest request{.partition = partition, .state = ring_->version()};
  request.call.leader = ours.era;
  request.call.round = Era(phases_.NewestRound(partition).value() + 1);
  const size_t owners = ring_->Owners(partition).size();
  RoundEnd result = RoundEnd::kDone;
  for (std::optional<ReapPhase> phase = ReapPhase::kProve; phase.has_value(); phase = PhaseAfter(*phase)) {
    request.call.phase = *phase;
    request.records.clear();
    if (*phase == ReapPhase::kProve || *phase == ReapPhase::kErase) request.records = records;
    const PhaseEnd end = co_await phases_.Run(request);
    if (!end.done) {
      ++figures_.given_up;
      waits_[partition] = end.wait;
      co_return RoundEnd::kFailed;
    }
    if (*phase != ReapPhase::kProve) continue;
    if (KeepProved(partition, end.votes, owners, &records)) {
      waits_[partition] = {.why = ReapHold::kDifference};
      result = RoundEnd::kPartly;
    }
    if (records.empty()) co_return result == RoundEnd::kDone ? result : RoundEnd::kFailed;
  }
  ++figures_.rounds;
  phases_.NoteEnded(partition);
  setbacks_.erase(partition);  // also if some records stay: the next round takes others
  co_return result;
}

}  // namespace henge
