#include "coordinator/census/key_census.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/byte_codec.h"
#include "core/base/message_version.h"

namespace henge {
namespace {

constexpr uint8_t kCensusVersion = 1;
// Replies of this version also carry the exact count of each tablet.
constexpr uint8_t kDetailedCensusVersion = 2;
constexpr Duration kCensusTimeout = std::chrono::milliseconds(500);

std::optional<HeldKeys> DecodeHeldKeys(std::string_view bytes, uint8_t version) {
  ByteReader in(bytes);
  if (in.Byte() != version) return std::nullopt;
  HeldKeys held{.totals = {.live = in.Varint(), .records = in.Varint()}};
  for (size_t left = version == kDetailedCensusVersion ? in.Count(2) : 0; left > 0; --left) {
    const PartitionId partition(static_cast<uint16_t>(in.VarintUpTo(kPartitionCount - 1)));
    held.exact[partition] = in.Varint();
  }
  return in.AtEnd() ? std::optional(std::move(held)) : std::nullopt;
}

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
  // If each answering owner holds the whole bucket, the result is the median of their counts. It ignores a minority of
  // owners that lag behind.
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

std::optional<uint64_t> AgreedKeys(const Ring& ring, const Bucket& bucket, const std::map<MemberId, HeldKeys>& held) {
  uint64_t sum = 0;
  for (size_t i = 0; i < bucket.tablets.size(); ++i) {
    const PartitionId partition = bucket.tablets[i].partition;
    std::optional<uint64_t> agreed;
    for (const MemberId owner : ring.Owners(partition)) {
      const auto answer = held.find(owner);
      if (answer == held.end() || !answer->second.exact.contains(partition)) return std::nullopt;
      const uint64_t live = answer->second.exact.at(partition);
      if (agreed.value_or(live) != live) return std::nullopt;
      agreed = live;
    }
    if (!agreed.has_value()) return std::nullopt;
    sum += *agreed;
  }
  return sum;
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
  const uint8_t version = ring->state().level >= kLevelOfDetailedCounts ? kDetailedCensusVersion : kCensusVersion;
  out.Byte(version);
  out.Varint(bucket->id.value());
  std::map<MemberId, Completion<absl::StatusOr<PeerReply>>> calls;
  for (const MemberId member : ring->state().MemberIds()) {
    if (liveness->Of(member) == Liveness::kDead) continue;
    if (!bucket->tablets.is_per_slot() && SlotsOwnedBy(member, *ring, *bucket) == 0) continue;
    members_.Call(member, question, clock_.Now() + kCensusTimeout,
                  [call = calls[member]](absl::StatusOr<PeerReply> reply) mutable { call.Set(std::move(reply)); });
  }
  std::map<MemberId, HeldKeys> held;
  std::map<MemberId, KeyTotals> totals;
  for (auto& [member, call] : calls) {
    const absl::StatusOr<PeerReply> reply = co_await call;
    const auto* answer = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
    std::optional<HeldKeys> keys = answer == nullptr ? std::nullopt : DecodeHeldKeys(answer->body, version);
    if (!keys.has_value()) continue;
    totals[member] = keys->totals;
    held[member] = *std::move(keys);
  }
  absl::StatusOr<KeyTotals> estimate = EstimateKeys(*ring, *bucket, totals);
  if (const std::optional<uint64_t> agreed = AgreedKeys(*ring, *bucket, held); agreed.has_value() && estimate.ok())
    estimate = KeyTotals{*agreed, estimate->records, /*is_exact=*/true};
  done(std::move(estimate));
}

void KeyCensus::Serve(MemberId /*from*/, std::string body, MonotonicTime /*deadline*/, ReplyFn reply) {
  ByteReader in(body);
  const uint8_t version = body.starts_with(char{kCensusVersion}) ? kCensusVersion : kDetailedCensusVersion;
  absl::Status known = ReadMessageVersion(in, version, "a question for key counts");
  if (!known.ok()) return reply(std::move(known));
  const BucketId bucket(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  if (!in.AtEnd()) return reply(absl::InvalidArgumentError("cannot parse the message as a question for key counts"));
  tasks_.Spawn(Answer(bucket, version, std::move(reply)));
}

Task<void> KeyCensus::Answer(BucketId bucket, uint8_t version, ReplyFn reply) {
  const HeldKeys held = co_await count_here_(bucket, clock_.Now() + kCensusTimeout / 2);
  std::string answer;
  ByteWriter out(&answer);
  out.Byte(version);
  out.Varint(held.totals.live);
  out.Varint(held.totals.records);
  if (version == kDetailedCensusVersion) {
    out.Varint(held.exact.size());
    for (const auto& [partition, live] : held.exact) {
      out.Varint(partition.value());
      out.Varint(live);
    }
  }
  reply(std::move(answer));
}

}  // namespace henge
