#include "replica/reaping/reap_member.h"

#include <algorithm>
#include <memory>
#include <string>

#include "core/base/hash.h"
#include "core/model/messages/expired_events.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/trees/merkle.h"
#include "core/runtime/timer_await.h"
#include "replica/model/reapable.h"

namespace henge {
namespace {

// A round has two groups of records under way. A group ends with the slot that gives it so many, because clients' reads
// may queue behind them.
constexpr size_t kGroupRecordsUsual = 128;
constexpr double kStepsWithRecords = 2;  // of a round: the proof and the erasure
constexpr size_t kDiscardPageBytes = size_t{256} << 10;
constexpr Duration kForgetAfter = std::chrono::seconds(25);       // longer than most owners need for an erasure
constexpr Duration kRaiseAfter = std::chrono::milliseconds(500);  // longer than members of a round take, one by one
constexpr Duration kAnswerWithin = std::chrono::seconds(1);       // half of the time that a leader gives a call

}  // namespace

ReapMember::ReapMember(Parts parts, ShardEnvironment environment, const ReapingStart& start, RingPtr ring,
                       std::function<void(std::vector<PartitionId>)> recover)
    : parts_(parts),
      env_(environment),
      store_(start.store),
      ring_(std::move(ring)),
      recover_(std::move(recover)),
      behind_(start.behind) {
  for (size_t p = 0; p < start.eras.size(); ++p) {
    if (start.eras[p] != PartitionEras{}) {
      parts_.books.eras.Load(PartitionId(static_cast<uint16_t>(p)), start.eras[p]);
    }
  }
}

void ReapMember::Serve(ReapRequest request, ReplyFn reply) {
  const PartitionId partition = request.partition;
  const uint64_t hash = Hash64(EncodeReapRequest(request));
  const auto known = works_.find(partition);
  const bool again = known != works_.end() && known->second.request == hash;
  if (again && known->second.end.has_value()) {
    ReapReply end = *std::move(known->second.end);
    works_.erase(known);
    return reply(std::move(end));
  }
  if (!again && (store_ == nullptr || !Enter(partition))) {
    return reply({.answer = ReapAnswer::kUnsettled, .eras = parts_.books.eras.Of(partition)});
  }
  const Completion<ReapReply> answer;
  const Completion<ReapReply> older = std::exchange(works_[partition], {.request = hash, .answer = answer}).answer;
  scope_.Spawn(Tell(partition, answer, std::move(reply)));
  if (!again) {
    scope_.Spawn(Step(std::move(request)));
  } else if (Completion<ReapReply> overtaken = older; !overtaken.is_set()) {
    overtaken.Set({.answer = ReapAnswer::kWorking, .eras = parts_.books.eras.Of(partition)});
  }
}

Task<void> ReapMember::Tell(PartitionId partition, Completion<ReapReply> answer, ReplyFn reply) {
  const ReapReply working{.answer = ReapAnswer::kWorking, .eras = parts_.books.eras.Of(partition)};
  CompleteAt late(env_.executor, answer, env_.clock.Now() + kAnswerWithin, working);
  reply(co_await answer);
}

void ReapMember::End(PartitionId partition, ReapReply answer) {
  auto work = works_.extract(partition);
  Leave(partition);
  if (work.mapped().answer.Set(answer) || busy_.contains(partition)) return;
  work.mapped().end = std::move(answer);
  works_.insert(std::move(work));
}

// Earlier findings may not hold afterwards.
bool ReapMember::Enter(PartitionId partition) {
  if (!busy_.insert(partition).second) return false;
  works_.erase(partition);
  return true;
}

ReapFacts ReapMember::FactsOf(const ReapRequest& request) {
  const PartitionId partition = request.partition;
  ReapFacts facts;
  const bool former_holder = !ring_->Holds(partition, parts_.self) && parts_.engine.ReadRoot(partition) != 0;
  facts.settled = request.state == ring_->version() && ring_->MoveOf(partition) == nullptr &&
                  !parts_.recovery.IsRecovering(partition) && !former_holder && env_.clock.Now() >= held_until_;
  facts.hints = parts_.hints != nullptr && parts_.hints->shelf().HoldsAny(partition);
  const auto age = ages_.find(partition);
  facts.drained = age == ages_.end() || parts_.books.requests.HaveEnded(age->second);
  const Era round = request.call.round;
  if (request.call.phase == ReapPhase::kDrain && parts_.books.eras.Now(partition) == round) {
    facts.drained = facts.drained && drain_entries_(partition, round);
  }
  if (request.call.phase == ReapPhase::kFlush) facts.flushed = facts.settled && flush_(partition, round);
  return facts;
}

ReapWait ReapMember::WaitOf(const ReapRequest& request, ReapAnswer answer) const {
  const PartitionId partition = request.partition;
  ReapWait wait{.member = parts_.self};
  switch (answer) {
    case ReapAnswer::kDone:
    case ReapAnswer::kOtherRound:
    case ReapAnswer::kWorking:
      return {};
    case ReapAnswer::kShipping:
      wait.why = ReapHold::kSite;
      break;
    case ReapAnswer::kDraining:
      wait.why = ReapHold::kRequest;
      break;
    case ReapAnswer::kHints:
      wait.target = parts_.hints->shelf().HintTarget(partition).value_or(MemberId());
      wait.why = wait.target == MemberId() ? ReapHold::kMark : ReapHold::kHint;
      break;
    case ReapAnswer::kUnsettled:
      wait.why = request.state != ring_->version()         ? ReapHold::kOtherState
                 : ring_->MoveOf(partition) != nullptr     ? ReapHold::kMove
                 : parts_.recovery.IsRecovering(partition) ? ReapHold::kRecovering
                 : !ring_->Holds(partition, parts_.self)   ? ReapHold::kFormer
                                                           : ReapHold::kNothing;
      break;
    case ReapAnswer::kBehind:
      wait.why = ReapHold::kOldDisk;
      break;
  }
  return wait;
}

Task<void> ReapMember::Step(ReapRequest request) {
  const PartitionId partition = request.partition;
  const ReapPhase phase = request.call.phase;
  const bool owner = ring_->IsOwner(partition, parts_.self);
  ReapReply answer;
  if (phase == ReapPhase::kProve) {
    parts_.books.Forget(partition);
    // Before the note: an old copy of this disk that has the note then has the records, too (P24).
    if (owner) answer.proved = co_await Prove(&request);
  }
  const PartitionEras before = parts_.books.eras.Of(partition);
  const ReapStep step = StepOf(before, request.call, FactsOf(request));
  answer.answer = step.answer;
  answer.wait = WaitOf(request, step.answer);
  if (step.answer == ReapAnswer::kBehind) behind_(partition);
  if (step.answer == ReapAnswer::kHints) {
    env_.tracer.Event(Severity::kDebug, "HintDelaysReaping", {{"partition", uint64_t{partition.value()}}});
  }
  if (step.answer == ReapAnswer::kDone && step.eras != before) {
    co_await Store(partition, step.eras);
    Adopt(partition, step.eras);
  }
  if (step.answer == ReapAnswer::kDone && phase == ReapPhase::kErase) {
    const Era round = request.call.round;
    const bool erased = co_await Erase(std::move(request));
    if (!erased) answer.answer = ReapAnswer::kUnsettled;
    scope_.Spawn(ForgetLater(partition, round));
  }
  if (phase == ReapPhase::kForget) parts_.books.Forget(partition);
  answer.eras = parts_.books.eras.Of(partition);
  End(partition, std::move(answer));
}

void ReapMember::Leave(PartitionId partition) {
  busy_.erase(partition);
  const auto learned = learned_.find(partition);
  if (learned == learned_.end()) return;
  Learned one{*learned};
  learned_.erase(learned);
  Learn(std::move(one));
}

Completion<bool> ReapMember::Store(PartitionId partition, PartitionEras eras) {
  Completion<bool> stored;
  store_(partition, eras, [stored]() mutable { stored.Set(true); });
  return stored;
}

void ReapMember::Adopt(PartitionId partition, const PartitionEras& eras) {
  const bool raised = eras.era > parts_.books.eras.Of(partition).era;
  parts_.books.eras.Set(partition, eras);
  if (raised) ages_[partition] = parts_.books.requests.EndAge();
}

// ---- Records ----

bool ReapMember::IsHeld(BucketId bucket, const Object& object) const {
  const Bucket* const listed = ring_->state().FindBucket(bucket);
  if (listed == nullptr || !listed->typed) return false;
  if (HoldsPages(object)) return true;
  // An expired key is held, too, until its sequencer has published the event and left a tombstone (T18).
  return PublishesExpired(*listed) && !std::ranges::all_of(object.siblings(), &Sibling::tombstone) &&
         IsReapable(object, env_.clock.WallNow().time_since_epoch().count());
}

bool ReapMember::HoldsSame(const ReapRequest& request, const ReapRecord& record,
                           const absl::StatusOr<ReadReply>& read) const {
  if (!read.ok() || !read->found || ring_->state().IsCopied(record.bucket, request.partition)) return false;
  if ((ring_->state().FindShared(record.bucket) != nullptr) != (request.call.generation != 0)) return false;
  const ClusterId tree_key = parts_.engine.tree_key();
  if (RecordHash(tree_key, record.bucket, record.key, read->object) != record.hash) return false;
  const absl::StatusOr<Object> object = Object::Decode(read->object);
  const int64_t now_ms = env_.clock.WallNow().time_since_epoch().count();
  if (!object.ok() || IsHeld(record.bucket, *object)) return false;
  return request.partition == PartitionOf(record.key) && (record.fold || IsReapable(*object, now_ms));
}

// The work is spread as evenly as the rounds allow. This shard takes part in about `replicas` times as many rounds as
// it leads.
Task<void> ReapMember::ForEachInSlots(size_t count, RecordStep begin) {
  struct Group {
    size_t open = 1;  // the records under way, and one while further ones may join
    Completion<bool> ended;
    void EndOne() {
      if (--open == 0) ended.Set(true);
    }
  };
  slots_.Expect(count, env_.clock.Now());
  // The next group begins while the disk works on the last one.
  std::shared_ptr<Group> last;
  for (size_t next = 0; next < count;) {
    const auto group = std::make_shared<Group>();
    while (next < count && group->open <= kGroupRecordsUsual) {
      const double usual_rate = kStepsWithRecords * ring_->state().replicas * parts_.rounds.rate() / kReapRecordBytes;
      const size_t granted = slots_.Take(count - next, usual_rate, env_.clock.Now());
      if (granted == 0) co_await SleepUntil(env_.executor, slots_.next_slot());
      group->open += granted;
      for (const size_t end = next + granted; next < end; ++next) begin(next, [group] { group->EndOne(); });
    }
    group->EndOne();
    if (last != nullptr) co_await last->ended;
    last = group;
  }
  if (last != nullptr) co_await last->ended;
}

Task<std::vector<uint32_t>> ReapMember::Prove(const ReapRequest* request) {
  std::vector<uint32_t> proved;
  RecordStep read = [this, request, &proved](size_t place, Closure done) {
    const ReapRecord& record = request->records[place];
    parts_.replica.ReadStored(
        {request->partition, record.bucket, record.key},
        [this, request, &proved, place, done = std::move(done)](const absl::StatusOr<ReadReply>& reply) mutable {
          if (HoldsSame(*request, request->records[place], reply)) proved.push_back(static_cast<uint32_t>(place));
          done();
        });
  };
  Task<void> reading = ForEachInSlots(request->records.size(), std::move(read));
  co_await std::move(reading);
  // Reads from the disk overtake each other.
  std::ranges::sort(proved);
  co_return proved;
}

// Records that have changed since the proof stay.
Task<bool> ReapMember::Erase(ReapRequest request) {
  for (const ReapRecord& record : request.records) {
    if (!record.fold) parts_.books.condemned[{request.partition, record.bucket, record.key}] = record.hash;
  }
  bool all = true;
  uint64_t erased = 0;
  RecordStep erase = [this, &request, &all, &erased](size_t place, Closure done) {
    ReapRecord& record = request.records[place];
    auto end = [this, &all, &erased, fold = record.fold, done = std::move(done)](absl::StatusOr<bool> gone) mutable {
      all = all && gone.ok();
      if (gone.value_or(false)) {
        ++(fold ? parts_.figures.folded : parts_.figures.erased);
        erased += fold ? 0 : 1;
      }
      done();
    };
    RecordKey key{request.partition, record.bucket, std::move(record.key)};
    if (record.fold) return parts_.replica.FoldVector(std::move(key), record.hash, std::move(end));
    // A crash may undo the erasure. The record is then still deleted here, and the next round erases it.
    parts_.replica.Erase(std::move(key), record.hash, Sync::kLater, std::move(end));
  };
  Task<void> erasing = ForEachInSlots(request.records.size(), std::move(erase));
  co_await std::move(erasing);
  if (erased > 0) {
    env_.tracer.Event(Severity::kDebug, "RecordsReaped",
                      {{"partition", uint64_t{request.partition.value()}}, {"records", erased}});
  }
  co_return all;
}

Task<void> ReapMember::ForgetLater(PartitionId partition, Era round) {
  co_await SleepUntil(env_.executor, env_.clock.Now() + kForgetAfter);
  if (parts_.books.eras.Of(partition).known == round) parts_.books.Forget(partition);
}

// ---- Old disks ----

void ReapMember::Learn(Learned learned) {
  if (store_ == nullptr) return;
  std::vector<PartitionId> lost;
  Learned begun;
  for (const auto& [partition, told] : learned) {
    // The answer of the other one may be out of date by now.
    const PartitionEras& ours = parts_.books.eras.Of(partition);
    const CatchUp catch_up = CatchUpWith(ours, told.eras);
    if (!catch_up.discard && !busy_.contains(partition)) parts_.books.doubts.CaughtUp(partition);
    if (catch_up.eras == ours) continue;
    if (catch_up.discard) parts_.books.doubts.FoundOld(partition);
    if (!Enter(partition)) {
      CatchUp& newest = learned_.try_emplace(partition, told).first->second;
      if (told.eras.floor > newest.eras.floor) newest = told;
      continue;
    }
    // Comparisons that have begun count the records that are about to go.
    const bool counted = parts_.engine.ReadRoot(partition) != 0 || !parts_.recovery.IsRecovering(partition);
    if (catch_up.discard && counted && ring_->Holds(partition, parts_.self)) lost.push_back(partition);
    begun.emplace_back(partition, catch_up);
  }
  if (!lost.empty()) recover_(std::move(lost));
  for (const auto& [partition, catch_up] : begun) scope_.Spawn(CatchUpIn(partition, catch_up));
}

void ReapMember::Hear(PartitionId partition, Era era) {
  if (store_ != nullptr && raising_.insert(partition).second) scope_.Spawn(RaiseLater(partition, era));
}

Task<void> ReapMember::RaiseLater(PartitionId partition, Era era) {
  co_await SleepUntil(env_.executor, env_.clock.Now() + kRaiseAfter);
  raising_.erase(partition);
  const PartitionEras raised = RaisedBy(parts_.books.eras.Of(partition), era);
  if (raised == parts_.books.eras.Of(partition) || !Enter(partition)) co_return;
  co_await CatchUpIn(partition, {.eras = raised});
}

Task<void> ReapMember::CatchUpIn(PartitionId partition, CatchUp learned) {
  bool clean = true;
  if (learned.discard) {
    // From here on nothing is merged: older content is stale, and newer content is ahead. An empty partition needs
    // that too, since the old disk may have hints for it.
    PartitionEras old = parts_.books.eras.Of(partition);
    PartitionEras closed = old;
    closed.floor = learned.eras.floor;
    parts_.books.eras.Set(partition, closed);
    if (parts_.engine.ReadRoot(partition) != 0) parts_.recovery.BeginDiscard(partition);
    old.floor = std::min(old.floor, old.era);  // a discard that has failed leaves it closed
    // The note is committed after the merges that are on their way to the disk, so the discard sees those.
    co_await Store(partition, old);
  }
  if (learned.discard && parts_.engine.ReadRoot(partition) != 0) {
    parts_.recovery.BeginDiscard(partition);
    clean = co_await Discard(partition);
  }
  if (clean) {
    co_await Store(partition, learned.eras);
    Adopt(partition, learned.eras);
    if (learned.discard) parts_.recovery.EndDiscard(partition);
  }
  // What could not be discarded stays recovering, so no read gets it.
  if (learned.discard) parts_.books.doubts.CaughtUp(partition);
  Leave(partition);
}

Task<bool> ReapMember::Discard(PartitionId partition) {
  uint64_t records = 0;
  std::string cursor;
  for (bool done = false; !done;) {
    Completion<absl::StatusOr<StoreEngine::Page>> read;
    parts_.engine.Scan(partition, std::move(cursor), kDiscardPageBytes, env_.executor,
                       [read](absl::StatusOr<StoreEngine::Page> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await read;
    if (!page.ok()) co_return false;
    cursor = std::move(page->cursor);
    done = page->done;
    for (auto& [key, record] : page->items) {
      ++records;
      for (bool kept = false; !kept;) {
        Completion<absl::StatusOr<bool>> end;
        RecordKey wanted = key;
        parts_.replica.KeepOwnPart(std::move(wanted),
                                   [end](absl::StatusOr<bool> own) mutable { end.Set(std::move(own)); });
        const absl::StatusOr<bool> own = co_await end;
        if (!own.ok()) co_return false;
        kept = *own;  // else a mint has come between
      }
    }
  }
  ++parts_.figures.discarded;
  env_.tracer.Event(Severity::kWarning, "OldCopyDiscarded",
                    {{"partition", uint64_t{partition.value()}}, {"records", records}});
  co_return true;
}

}  // namespace henge
