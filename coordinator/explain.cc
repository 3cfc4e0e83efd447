#include "coordinator/explain.h"

#include <algorithm>
#include <utility>

#include "core/model/messages/ballots.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/hlc.h"
#include "core/model/versions/object_builder.h"
#include "core/model/versions/read_edge.h"
#include "replica/model/reapable.h"

namespace henge {
namespace {

constexpr Duration kBudget = std::chrono::seconds(2);
constexpr size_t kFallbacksAskedMax = 16;

void Fill(absl::StatusOr<PeerReply> reply, ExplainedReplica* out) {
  out->status = reply.status();
  if (!reply.ok()) return;
  ReadReply read = std::get<ReadReply>(*std::move(reply));
  out->found = read.found;
  out->mark = read.mark;
  out->written_at_ms = read.written_at_ms;
  out->object_bytes = read.object.size();
  if (!read.found) return;
  out->digest = ObjectDigest(read.object);
  absl::StatusOr<Object> object = Object::Decode(read.object);
  out->status = object.status();
  if (object.ok()) out->object = *std::move(object);
}

bool AllEqual(const std::vector<ExplainedReplica>& replicas) {
  for (const ExplainedReplica& replica : replicas) {
    if (!replica.status.ok()) return false;
    if (replica.found != replicas[0].found || replica.digest != replicas[0].digest) return false;
  }
  return true;
}

// The records of a key that has no value any more.
std::vector<const Object*> DeadRecords(const std::vector<ExplainedReplica>& replicas, int64_t now_ms) {
  std::vector<const Object*> dead;
  for (const ExplainedReplica& replica : replicas) {
    if (!replica.found || replica.object.siblings().empty()) continue;
    if (!VisibleAt(replica.object, now_ms).empty()) return {};
    dead.push_back(&replica.object);
  }
  return dead;
}

void ShowKeyState(ExplainedReplica* replica) {
  absl::StatusOr<KeyState> state = KeyState::FromRecord(replica->object);
  replica->status.Update(state.status());
  if (!state.ok() || state->ballot == 0) return;
  replica->state = *std::move(state);
  Sibling& shown = ObjectBuilder::Siblings(replica->object).front();
  shown.value = std::move(replica->state.value);
  shown.expires_at_ms = replica->state.expires_at_ms;
  shown.hlc = replica->written_at_ms << HybridClock::kLogicalBits;
}

void ShowTypedValue(int64_t now_ms, ExplainedReplica* replica) {
  absl::StatusOr<TypedValue> value = ReadTypedValue(replica->object, now_ms);
  replica->status.Update(value.status());
  if (!value.ok()) return;
  replica->value = *std::move(value);
  for (Sibling& shown : ObjectBuilder::Siblings(replica->object)) {
    Object alone;
    ObjectBuilder::Add(alone, shown);
    shown.value = ReadTypedValue(alone, now_ms).value_or(TypedValue()).text;
  }
}

void ShowTypedValues(int64_t now_ms, KeyExplanation* out) {
  Object all;
  for (std::vector<ExplainedReplica>* copies : {&out->replicas, &out->hints}) {
    for (ExplainedReplica& copy : *copies) {
      Object stored = copy.object;
      ShowTypedValue(now_ms, &copy);
      if (copy.status.ok()) MergeRecord(ConflictPolicy::kSiblings, &all, std::move(stored));
    }
  }
  absl::StatusOr<TypedValue> value = ReadTypedValue(all, now_ms);
  if (value.ok() && value->IsLiveAt(now_ms)) out->value = *std::move(value);
}

}  // namespace

Explainer::Explainer(MemberId self, Clock& clock, ReplicaCaller& replicas, RingPtr ring)
    : self_(self), clock_(clock), replicas_(replicas), ring_(std::move(ring)) {}

void Explainer::Run(ExplainQuery query, Done done) {
  if (absl::Status key = CheckKey(query.key); !key.ok()) return done(std::move(key));
  const Bucket* bucket = ring_->state().FindBucket(query.bucket.empty() ? "default" : query.bucket);
  if (bucket == nullptr) return done(NoSuchBucket(ring_->state(), query.bucket));
  if (absl::Status stored = CheckIsStored(*bucket, "show records: get the key"); !stored.ok())
    return done(std::move(stored));
  tasks_.Spawn(Serve(StoredKey(*bucket, query.key), std::move(done)));
}

Task<std::vector<ExplainedReplica>> Explainer::AskAll(RingPtr ring, std::vector<MemberId> members, RecordKey key,
                                                      bool from_hints) {
  std::vector<Completion<absl::StatusOr<PeerReply>>> answers(members.size());
  const ReadRequest request{key, ring->Epoch(key.partition), std::nullopt, from_hints};
  for (size_t i = 0; i < members.size(); ++i) {
    replicas_.Call(members[i], request, clock_.Now() + kBudget,
                   [answer = answers[i]](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); });
  }
  std::vector<ExplainedReplica> replicas;
  for (size_t i = 0; i < members.size(); ++i) {
    const Member* member = ring->state().FindMember(members[i]);
    ExplainedReplica& replica = replicas.emplace_back();
    replica.member = members[i];
    replica.name = member == nullptr ? "?" : member->name;
    Fill(co_await answers[i], &replica);
  }
  co_return replicas;
}

Task<ReapOutlook> Explainer::AskLeader(PartitionId partition, MemberId leader) {
  Completion<absl::StatusOr<PeerReply>> answer;
  replicas_.Call(leader, ControlRequest{ControlKind::kReap, EncodeReapQuestion(partition)}, clock_.Now() + kBudget,
                 [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); });
  const absl::StatusOr<PeerReply> reply = co_await answer;
  const auto* control = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
  const absl::StatusOr<ReapOutlook> outlook =
      control == nullptr ? absl::UnavailableError("no answer") : DecodeReapOutlook(control->body);
  co_return outlook.ok() ? *outlook : ReapOutlook{.wait = {.why = ReapHold::kDown, .member = leader}};
}

Task<void> Explainer::Serve(RecordKey key, Done done) {
  const RingPtr ring = ring_;
  const std::span<const MemberId> owners = ring->Owners(key.partition);
  KeyExplanation out;
  out.partition = key.partition;
  out.segment = SegmentOf(key.bucket, key.key);
  out.epoch = ring->Epoch(key.partition);
  out.state_version = ring->version();
  out.owners.assign(owners.begin(), owners.end());
  out.fallbacks = ring->Fallbacks(key.partition);
  std::vector<MemberId> asked = out.owners;
  out.replicas = co_await AskAll(ring, std::move(asked), key, /*from_hints=*/false);
  out.replicas_equal = AllEqual(out.replicas);
  const int64_t now_ms = clock_.WallNow().time_since_epoch().count();
  const std::vector<const Object*> dead = DeadRecords(out.replicas, now_ms);
  if (std::any_of(dead.begin(), dead.end(), [now_ms](const Object* object) { return IsReapable(*object, now_ms); })) {
    out.reaping = co_await AskLeader(key.partition, owners[0]);
  } else if (!dead.empty()) {
    out.reaping = ReapOutlook{.wait = {.why = ReapHold::kClocks}};
  }
  out.linearizable = ring->ConflictOf(key.bucket) == ConflictPolicy::kNone;
  out.typed = ring->state().FindBucket(key.bucket)->typed;
  if (out.linearizable || out.typed) {
    asked = out.owners;
    RecordKey promise_key = PromiseKey(key.partition);
    const std::vector<ExplainedReplica> promises =
        co_await AskAll(ring, std::move(asked), std::move(promise_key), /*from_hints=*/false);
    for (const ExplainedReplica& promise : promises) out.promise = std::max(out.promise, promise.object.MaxHlc());
  }
  if (out.linearizable) {
    for (ExplainedReplica& replica : out.replicas) ShowKeyState(&replica);
    done(std::move(out));
    co_return;
  }
  std::vector<MemberId> keepers = out.fallbacks;
  keepers.resize(std::min(keepers.size(), kFallbacksAskedMax));
  std::vector<ExplainedReplica> hints = co_await AskAll(ring, std::move(keepers), std::move(key), /*from_hints=*/true);
  for (ExplainedReplica& hint : hints) {
    if (hint.found) out.hints.push_back(std::move(hint));
  }
  if (out.typed) ShowTypedValues(now_ms, &out);
  done(std::move(out));
}

}  // namespace henge
