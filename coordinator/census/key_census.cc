#include "coordinator/census/key_census.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/message_version.h"

namespace henge {
namespace {

constexpr uint8_t kCensusVersion = 1;
constexpr Duration kCensusTimeout = std::chrono::milliseconds(500);

}  // namespace

uint32_t SlotsOwnedBy(MemberId member, const Ring& ring, const Bucket& bucket) {
  uint32_t slots = 0;
  for (size_t i = 0; i < bucket.tablets.size(); ++i) {
    if (const Tablet tablet = bucket.tablets[i]; ring.IsOwner(tablet.partition, member)) slots += tablet.slots();
  }
  return slots;
}

absl::StatusOr<KeyTotals> EstimateKeys(const Ring& ring, const Bucket& bucket,
                                       const std::map<MemberId, KeyTotals>& held) {
  std::vector<KeyTotals> of_owners;
  uint64_t copies = 0;
  for (const auto& [member, totals] : held) {
    const uint64_t owned = SlotsOwnedBy(member, ring, bucket);
    copies += owned;
    if (owned > 0) of_owners.push_back(totals);
  }
  if (copies == 0) return absl::UnavailableError("no owner of the database answers: start those that are missing");
  // Where each holds all keys, the median hides a minority that is behind.
  if (copies == of_owners.size() * kPartitionCount) {
    std::ranges::stable_sort(of_owners, {}, &KeyTotals::live);
    return of_owners[of_owners.size() / 2];
  }
  KeyTotals sum;
  for (const KeyTotals& totals : of_owners) {
    sum.live += totals.live;
    sum.records += totals.records;
  }
  const auto scaled = [copies](uint64_t count) { return (count * kPartitionCount + copies / 2) / copies; };
  return KeyTotals{scaled(sum.live), scaled(sum.records)};
}

KeyCensus::KeyCensus(Clock& clock, ReplicaCaller& members, CountHere count_here)
    : clock_(clock), members_(members), count_here_(std::move(count_here)) {}

void KeyCensus::Count(RingPtr ring, LivenessPtr liveness, BucketId bucket, Done done) {
  const Bucket* known = ring->state().FindBucket(bucket);
  if (known == nullptr) return done(absl::NotFoundError("the bucket was dropped"));
  tasks_.Spawn(AskMembers(std::move(ring), std::move(liveness), known, std::move(done)));
}

Task<void> KeyCensus::AskMembers(RingPtr ring, LivenessPtr liveness, const Bucket* bucket, Done done) {
  ControlRequest question{.kind = ControlKind::kKeyCounts};
  ByteWriter out(&question.body);
  out.Byte(kCensusVersion);
  out.Varint(bucket->id.value());
  std::map<MemberId, Completion<absl::StatusOr<PeerReply>>> calls;
  for (const MemberId member : ring->state().MemberIds()) {
    if (liveness->Of(member) == Liveness::kDead) continue;
    if (!bucket->tablets.is_per_slot() && SlotsOwnedBy(member, *ring, *bucket) == 0) continue;
    members_.Call(member, question, clock_.Now() + kCensusTimeout,
                  [call = calls[member]](absl::StatusOr<PeerReply> reply) mutable { call.Set(std::move(reply)); });
  }
  std::map<MemberId, KeyTotals> held;
  for (auto& [member, call] : calls) {
    const absl::StatusOr<PeerReply> reply = co_await call;
    const auto* answer = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
    if (answer == nullptr) continue;
    ByteReader in(answer->body);
    if (in.Byte() != kCensusVersion) continue;
    const KeyTotals totals{.live = in.Varint(), .records = in.Varint()};
    if (in.AtEnd()) held[member] = totals;
  }
  done(EstimateKeys(*ring, *bucket, held));
}

void KeyCensus::Serve(MemberId /*from*/, std::string body, MonotonicTime /*deadline*/, ReplyFn reply) {
  ByteReader in(body);
  absl::Status version = ReadMessageVersion(in, kCensusVersion, "a question for key counts");
  if (!version.ok()) return reply(std::move(version));
  const BucketId bucket(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  if (!in.AtEnd()) return reply(absl::InvalidArgumentError("cannot parse the message as a question for key counts"));
  tasks_.Spawn(Answer(bucket, std::move(reply)));
}

Task<void> KeyCensus::Answer(BucketId bucket, ReplyFn reply) {
  const KeyTotals totals = co_await count_here_(bucket, clock_.Now() + kCensusTimeout / 2);
  std::string answer;
  ByteWriter out(&answer);
  out.Byte(kCensusVersion);
  out.Varint(totals.live);
  out.Varint(totals.records);
  reply(std::move(answer));
}

}  // namespace henge
