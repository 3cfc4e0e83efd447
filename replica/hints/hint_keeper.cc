#include "replica/hints/hint_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"
#include "core/model/ring/fence.h"
#include "core/model/versions/read_edge.h"
#include "replica/context_check.h"
#include "replica/disk_admission.h"
#include "replica/mint_step.h"
#include "replica/model/reapable.h"
#include "replica/peer_answers.h"

namespace henge {
HintKeeper::HintKeeper(HintKeeperOptions options, ShardEnvironment environment, HintStore& store, StampSource& stamps,
                       RingPtr ring)
    : options_(options),
      env_(environment),
      stamps_(stamps),
      ring_(std::move(ring)),
      shelf_(store, environment.executor, options.shard, options.shards),
      alive_(std::make_shared<bool>(true)) {
  minter_.store = options.store;
  DrawLifetime(env_.random, &minter_);
  lifetimes_.push_back(minter_.lifetime);
  gone_ = IsGone();
}

HintKeeper::~HintKeeper() = default;

void HintKeeper::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  gone_ = IsGone();
}

bool HintKeeper::IsGone() const {
  const Member* self = ring_->state().FindMember(options_.self);
  if (self == nullptr || self->MayOwn() || self->status == MemberStatus::kJoining) return false;
  for (int p = 0; p < kPartitionCount; ++p) {
    if (ring_->Holds(PartitionId(static_cast<uint16_t>(p)), options_.self)) return false;
  }
  return true;
}

// ---- Storing ----

absl::Status HintKeeper::Fence(MemberId from, const RecordKey& key, MemberId target) {
  if (absl::Status status = CheckRecordKey(*ring_, key); !status.ok()) return status;
  if (ring_->state().FindMember(target) == nullptr) return RefuseStranger(from, target);
  if (gone_) {
    return absl::FailedPreconditionError("this node leaves the cluster and keeps no hints: use another fallback");
  }
  // A sequencer keeps the batches that another owner has missed. Such a hint counts for no quorum (T31).
  const Bucket* const bucket = ring_->state().FindBucket(ListedBucketOf(key.bucket));
  const bool of_batch = from == options_.self && target != from && bucket != nullptr && !bucket->tablets.is_per_slot();
  if (ring_->Holds(key.partition, options_.self) && !of_batch) {
    return absl::FailedPreconditionError(
        absl::StrCat("this node owns partition ", key.partition.value(), ": its copy is a record, not a hint"));
  }
  if (ring_->Holds(key.partition, target)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("member ", target.value(), " is no owner of partition ",
                                                    key.partition.value(), " in cluster state version ",
                                                    ring_->version().value(), ": no hint is kept for it"));
}

absl::Status HintKeeper::RefuseStranger(MemberId from, MemberId target) {
  ++shelf_.figures().refused_member;
  absl::Status why = absl::FailedPreconditionError(
      absl::StrCat("member ", target.value(), " is not in the cluster (state version ", ring_->version().value(),
                   "): it was removed, or never was; no hint is kept for it, the record goes to the current owners"));
  if (stranger_said_.MaySay(absl::StrCat(from.value(), "/", target.value()), env_.clock.Now())) {
    env_.tracer.Event(Severity::kWarning, "HintForNoMemberRefused",
                      {{"target", uint64_t{target.value()}},
                       {"peer", uint64_t{from.value()}},
                       {"refused", uint64_t{shelf_.figures().refused_member}},
                       {"why", std::string(why.message())}});
  }
  return why;
}

absl::Status HintKeeper::CheckRoom(int64_t growth) {
  if (growth <= 0 || shelf_.projected_bytes() + growth <= static_cast<int64_t>(options_.bytes_max)) {
    return absl::OkStatus();
  }
  ++shelf_.figures().refused_full;
  if (full_said_.MaySay("full", env_.clock.Now())) {
    env_.tracer.Event(Severity::kWarning, "HintStoreFull",
                      {{"bytes", static_cast<uint64_t>(std::max<int64_t>(shelf_.projected_bytes(), 0))},
                       {"bytes_max", options_.bytes_max},
                       {"refused", uint64_t{shelf_.figures().refused_full}},
                       {"advice", std::string("bring back the members that the hints are for (henge status), or raise "
                                              "hints.bytes_max; until then other fallbacks take new hints, and a "
                                              "write that finds none is unavailable")}});
  }
  if (on_full_) on_full_();
  return absl::ResourceExhaustedError(
      "this node keeps as many hints as it may (hints.bytes_max): another fallback must take this one");
}

void HintKeeper::Store(HintRequest request, StoreFn done) {
  StoreFor(options_.self, std::move(request), std::move(done));
}

void HintKeeper::StoreFor(MemberId from, HintRequest request, StoreFn done) {
  absl::Status status = CheckEpoch(*ring_, request.key.partition, request.epoch);
  if (status.ok()) status = Fence(from, request.key, request.target);
  if (status.ok()) status = CheckAge(request.key.partition, request.era);
  if (!status.ok()) {
    ++shelf_.figures().fenced;
    done(std::move(status));
    return;
  }
  absl::StatusOr<Object> incoming = Object::Decode(request.object);
  if (!incoming.ok()) {
    ++shelf_.figures().undecodable;
    env_.tracer.Event(Severity::kError, "UndecodableObject", {{"bytes", uint64_t{request.object.size()}}});
    done(std::move(incoming).status());
    return;
  }
  const WriteClass write = IsControlWrite(*incoming) ? WriteClass::kControl : WriteClass::kClient;
  if (absl::Status disk = CheckDisk(shelf_.disk_class(), write); !disk.ok()) {
    done(std::move(disk));
    return;
  }
  RecordKey key = request.key;
  shelf_.Load(std::move(key), [this, from, request = std::move(request), incoming = *std::move(incoming),
                               done = std::move(done)](absl::StatusOr<const HintShelf::Targets*> targets) mutable {
    if (!targets.ok()) {
      done(targets.status());
      return;
    }
    MergeInto(**targets, from, std::move(request), std::move(incoming), std::move(done));
  });
}

// The stored hint was acknowledged, so the new one is merged into it (P16).
void HintKeeper::MergeInto(const HintShelf::Targets& targets, MemberId from, HintRequest request, Object incoming,
                           StoreFn done) {
  absl::Status fence = CheckEpoch(*ring_, request.key.partition, request.epoch);
  if (fence.ok()) fence = Fence(from, request.key, request.target);  // the ring may have changed meanwhile
  if (fence.ok()) fence = CheckAge(request.key.partition, request.era);
  if (!fence.ok()) {
    ++shelf_.figures().fenced;
    done(std::move(fence));
    return;
  }
  if (IsOwnFuture(incoming.vv(), minter_, last_mints_.Of(request.key))) {
    CloseLifetime(minter_.lifetime, "a hint came in with versions of this run that were never minted here");
  }
  const ConflictPolicy conflict = ring_->ConflictOf(request.key.bucket);
  if (conflict == ConflictPolicy::kLastWriterWins) stamps_.Observe(incoming.MaxHlc(), WallMs());
  const HintKey key{request.target, std::move(request.key)};
  auto kept = targets.find(request.target);
  HintReply reply;
  if (!request.replacing.IsNone() && !targets.empty()) {
    // A read would see the hints for all targets (P12).
    Object all = MergeOf(key.record, targets);
    MergeRecord(conflict, &all, incoming);
    reply.others = OtherVersions(all, request.replacing, conflict);
  }
  auto counter_of = [&request](const Object& object) {
    return request.minter.has_value() ? object.vv().Get(*request.minter) : uint64_t{0};
  };
  auto answer = [&reply, &done] {
    return [reply, done = std::move(done)](absl::Status status) mutable {
      done(status.ok() ? absl::StatusOr<HintReply>(reply) : absl::StatusOr<HintReply>(std::move(status)));
    };
  };
  if (kept != targets.end() && !kept->second.removing && request.needed <= kept->second.needed &&
      RecordIncludes(conflict, kept->second.object, incoming)) {
    ++shelf_.figures().unchanged;
    reply.minter_counter = counter_of(kept->second.object);
    shelf_.AwaitDurable(key, answer());
    return;
  }
  Object merged = std::move(incoming);
  std::string encoded = std::move(request.object);
  if (kept != targets.end() && MergeRecord(conflict, &merged, kept->second.object)) encoded = merged.Encode();
  const StoredHint sized{.object = {}, .needed = request.needed};
  const uint64_t bytes = HintBytes(key, sized) + encoded.size();
  const uint64_t before = kept == targets.end() ? 0 : kept->second.bytes;
  if (absl::Status room = CheckRoom(static_cast<int64_t>(bytes) - static_cast<int64_t>(before)); !room.ok()) {
    done(std::move(room));
    return;
  }
  ++shelf_.figures().stored;
  reply.minter_counter = counter_of(merged);
  HintShelf::Write write{.object = std::move(merged), .encoded = std::move(encoded), .needed = request.needed};
  write.era = request.era;
  Keep(key, std::move(write), answer());
}

absl::Status HintKeeper::CheckAge(PartitionId partition, Era era) {
  if (reaping_ == nullptr) return absl::OkStatus();
  const Age age = AgeOf(reaping_->eras.Of(partition), era);
  if (age == Age::kAhead) {
    behind_(partition);
    return absl::UnavailableError("this node missed a reaping of the partition: it catches up first");
  }
  if (age == Age::kFresh) return absl::OkStatus();
  return absl::OutOfRangeError("stale era: deleted records were erased since the record was read");
}

Era HintKeeper::OldestEra(PartitionId partition, const HintShelf::Targets& targets) const {
  Era oldest = EraOf(partition);
  for (const auto& [target, kept] : targets) oldest = std::min(oldest, kept.era);
  return oldest;
}

void HintKeeper::Renew(HintKey key, HintShelf::RemoveFn done) {
  RecordKey record = key.record;
  shelf_.Load(std::move(record), [this, key = std::move(key),
                                  done = std::move(done)](absl::StatusOr<const HintShelf::Targets*> targets) mutable {
    if (!targets.ok()) return done(targets.status());
    const auto kept = (*targets)->find(key.target);
    if (kept == (*targets)->end()) return done(false);
    // As long as this node has a hint, no round gets past kClose. So nothing was erased that the hint could bring back.
    if (reaping_ == nullptr || AgeOf(reaping_->eras.Of(key.record.partition), kept->second.era) != Age::kStale) {
      return done(absl::UnavailableError("the owners refuse a hint that is not stale here: it stays"));
    }
    Object own = OwnPart(kept->second.object, options_.store, lifetimes_);
    env_.tracer.Event(Severity::kWarning, "StaleHintDropped",
                      {{"target", uint64_t{key.target.value()}}, {"renewed", uint64_t{own.empty() ? 0u : 1u}}});
    if (own.empty()) return shelf_.Remove(key, kept->second.digest, std::move(done));
    HintShelf::Write write{.object = std::move(own), .needed = kept->second.needed, .renewed = true};
    write.encoded = write.object.Encode();
    write.era = EraOf(key.record.partition);
    Keep(key, std::move(write), [done = std::move(done)](const absl::Status& status) mutable {
      done(status.ok() ? absl::StatusOr<bool>(false) : absl::StatusOr<bool>(status));
    });
  });
}

void HintKeeper::Keep(const HintKey& key, HintShelf::Write write, HintShelf::DurableFn durable) {
  write.now_ms = WallMs();
  shelf_.Put(key, std::move(write),
             [this, target = key.target, durable = std::move(durable)](absl::Status status) mutable {
               const bool kept = status.ok();
               durable(std::move(status));
               if (kept && on_kept_) on_kept_(target);
             });
}

// ---- Reading ----

Object HintKeeper::MergeOf(const RecordKey& key, const HintShelf::Targets& targets) const {
  const ConflictPolicy conflict = ring_->ConflictOf(key.bucket);
  Object merged;
  for (const auto& [target, kept] : targets) MergeRecord(conflict, &merged, kept.object);
  return merged;
}

void HintKeeper::Read(RecordKey key, ReadFn done) {
  const PartitionId partition = key.partition;
  const size_t bytes = key.key.size();
  if (reaping_ == nullptr || !reaping_->doubts.Has(partition)) return ReadFresh(key, std::move(done));
  if (absl::Status room = reaping_->doubts.CheckRoom(bytes); !room.ok()) {
    // `done` must not run inside this call.
    return env_.executor.Post([done = std::move(done), room = std::move(room)]() mutable { done(std::move(room)); });
  }
  reaping_->doubts.Await(partition, bytes, [this, key = std::move(key), done = std::move(done)]() mutable {
    Read(std::move(key), std::move(done));
  });
}

// A hint from below the floor came back with an old copy of the disk, and may hold an erased value (P24).
void HintKeeper::ReadFresh(const RecordKey& key, ReadFn done) {
  const ConflictPolicy conflict = ring_->ConflictOf(key.bucket);
  const Era floor = reaping_ == nullptr ? Era() : reaping_->eras.Of(key.partition).floor;
  shelf_.ReadDurable(key, [conflict, floor, era = EraOf(key.partition), done = std::move(done)](
                              absl::StatusOr<std::vector<std::pair<MemberId, StoredHint>>> hints) mutable {
    if (!hints.ok()) {
      done(std::move(hints).status());
      return;
    }
    ReadReply reply{.era = era};
    Object merged;
    for (auto& [target, hint] : *hints) {
      const Era stamp(static_cast<uint32_t>(hint.era));
      if (stamp < floor) continue;
      reply.era = std::min(reply.era, stamp);
      absl::StatusOr<Object> object = Object::Decode(hint.object);
      if (!object.ok()) {
        done(std::move(object).status());
        return;
      }
      MergeRecord(conflict, &merged, *std::move(object));
      reply.found = true;
      reply.written_at_ms =
          std::max(reply.written_at_ms, static_cast<uint64_t>(std::max<int64_t>(hint.stored_at_ms, 0)));
    }
    if (reply.found) reply.object = merged.Encode();
    done(std::move(reply));
  });
}

// ---- The peers ----

void HintKeeper::HandlePeer(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply) {
  if (env_.clock.Now() >= deadline) {
    reply(absl::DeadlineExceededError("the request's deadline had passed when it came"));
    return;
  }
  if (auto* hint = std::get_if<HintRequest>(&request)) {
    StoreFor(from, std::move(*hint), AnswerPeer<HintReply>(std::move(reply)));
    return;
  }
  if (auto* scan = std::get_if<ScanRequest>(&request)) return ServeRange(std::move(*scan), std::move(reply));
  auto* read = std::get_if<ReadRequest>(&request);
  if (read == nullptr) {
    reply(absl::InvalidArgumentError("this kind of request is not for the keeper of hints"));
    return;
  }
  absl::Status status = CheckRecordKey(*ring_, read->key);
  if (status.ok()) status = CheckEpoch(*ring_, read->key.partition, read->epoch);
  // The caller's era only has to show whether this node is behind. It may be older than the floor.
  if (status.ok()) status = CheckAge(read->key.partition, std::max(read->era, EraOf(read->key.partition)));
  if (status.ok()) {
    Read(std::move(read->key), AnswerRead(read->known_digest, std::move(reply)));
  } else {
    ++shelf_.figures().fenced;
    reply(std::move(status));
  }
}

HintFigures HintKeeper::figures() {
  HintFigures figures = shelf_.figures();
  figures.bytes_max = options_.bytes_max;
  for (const auto& [target, pending] : shelf_.pending()) {
    figures.pending.push_back({target, pending.count, pending.bytes, pending.oldest_ms, pending.awaited});
    figures.unreadable = figures.unreadable + pending.unreadable;
  }
  uint64_t marks = 0;
  int64_t oldest_ms = WallMs();
  for (const auto& [partition, marked] : shelf_.marks()) {
    marks += marked.segments.count();
    if (marked.since_ms > 0) oldest_ms = std::min(oldest_ms, marked.since_ms);
  }
  figures.marks = marks;
  figures.marks_age = static_cast<uint64_t>((WallMs() - oldest_ms) / 1000);
  return figures;
}

}  // namespace henge
