#include "core/model/messages/ballots.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/model/ring/slot.h"
#include "core/model/versions/object_builder.h"

namespace henge {
namespace {

using PromiseKeys = std::array<std::array<char, 2>, kPartitionCount>;

// Finds for each partition the key under which it stores its promise of a term. CRC16 permutes the two-byte keys, so
// four of them hash to each partition, and the greatest of the four is used.
PromiseKeys FindPromiseKeys() {
  PromiseKeys keys{};
  for (uint32_t number = 0; number <= UINT16_MAX; ++number) {
    const std::array<char, 2> key = {static_cast<char>(number >> 8), static_cast<char>(number)};
    keys[PartitionOf({key.data(), key.size()}).value()] = key;
  }
  return keys;
}

size_t QuorumOfList(std::span<const MemberId> list, uint32_t replicas) {
  return std::min<size_t>(list.size(), replicas / 2 + 1);
}

bool HasQuorumIn(std::span<const MemberId> list, uint32_t replicas, std::span<const MemberId> agreed) {
  const auto has_agreed = [agreed](MemberId member) { return std::ranges::find(agreed, member) != agreed.end(); };
  return static_cast<size_t>(std::ranges::count_if(list, has_agreed)) >= QuorumOfList(list, replicas);
}

}  // namespace

// All sequencers of a partition write under the same actor id, so the record's version vector never has more than one
// entry.
Object RecordUnder(uint64_t ballot, const RecordKey& key, Sibling version) {
  const Actor actor{StoreId(1), Lifetime(key.bucket.value()), uint64_t{key.partition.value()} + 1};
  version.dot = {actor, ballot};
  version.hlc = ballot;
  Object record;
  ObjectBuilder::Add(record, std::move(version));
  return record;
}

RecordKey PromiseKey(PartitionId partition) {
  static const PromiseKeys kKeys = FindPromiseKeys();
  const std::array<char, 2>& key = kKeys[partition.value()];
  return {partition, kPromiseBucket, std::string(key.begin(), key.end())};
}

std::vector<MemberId> HoldersOf(const Ring& ring, PartitionId partition) {
  std::vector<MemberId> holders(ring.Owners(partition).begin(), ring.Owners(partition).end());
  for (const MemberId member : ring.Others(partition)) {
    if (!ring.IsOwner(partition, member)) holders.push_back(member);
  }
  return holders;
}

bool EndsMoveAsPlanned(const Ring& before, const Ring& now, PartitionId partition) {
  const auto is_at = [partition](const Ring& ring, MoveStep step) {
    const PartitionMove* const move = ring.MoveOf(partition);
    return move != nullptr && move->step == step;
  };
  const auto is_member = [&now](MemberId holder) { return now.state().FindMember(holder) != nullptr; };
  return is_at(before, MoveStep::kSwitched) && is_at(now, MoveStep::kClosing) &&
         std::ranges::all_of(HoldersOf(before, partition), is_member);
}

size_t QuorumOf(const Ring& ring, PartitionId partition) {
  return QuorumOfList(ring.Owners(partition), ring.state().ReplicasOf(partition));
}

bool IsQuorum(const Ring& ring, PartitionId partition, std::span<const MemberId> whole, std::span<const MemberId> all) {
  const uint32_t of_owners = ring.state().ReplicasOf(partition);
  const PartitionMove* const move = ring.MoveOf(partition);
  const uint32_t of_others = move != nullptr && move->replicas != 0 ? move->replicas : of_owners;
  return HasQuorumIn(ring.Owners(partition), of_owners, whole) && HasQuorumIn(ring.Others(partition), of_others, all);
}

}  // namespace henge
