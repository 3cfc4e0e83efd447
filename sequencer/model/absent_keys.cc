#include "sequencer/model/absent_keys.h"

#include <utility>

#include "core/base/hash.h"

namespace henge {
namespace {

constexpr int kAbsentFieldBits = 16;
constexpr uint64_t kTombstoneHashes = (uint64_t{1} << 29) - 1;

uint64_t HashOfAbsentKey(const RecordKey& key) { return Hash64(key.key, key.bucket.value()); }

}  // namespace

AbsentVersion AbsentVersion::Of(uint64_t tombstone_stamp, const RecordKey& key, uint64_t floor, uint64_t exchange) {
  const uint64_t tombstone = tombstone_stamp == 0 ? 0 : 1 + Hash64("tombstone", tombstone_stamp) % kTombstoneHashes;
  // The floor (the partition's progress in erasing tombstones) is added rather than hashed, so that successive floors
  // never give the same value. Adding the partition's hash makes the value change when a split moves the key to another
  // partition.
  return {static_cast<uint32_t>(tombstone), static_cast<uint16_t>(floor + Hash64("floor", key.partition.value())),
          static_cast<uint16_t>(key.bucket.value() + Hash64("exchange", exchange))};
}

int64_t AbsentVersion::Encode() const {
  const int64_t fields = (int64_t{tombstone} << kAbsentFieldBits | floor) << kAbsentFieldBits | bucket;
  return -2 * (fields + 1);
}

std::optional<AbsentVersion> AbsentVersion::Decode(int64_t version) {
  if (version >= 0 || version % 2 != 0) return std::nullopt;
  const int64_t fields = version / -2 - 1;
  return AbsentVersion{static_cast<uint32_t>(fields >> 2 * kAbsentFieldBits),
                       static_cast<uint16_t>(fields >> kAbsentFieldBits), static_cast<uint16_t>(fields)};
}

std::optional<AbsentVersion> AbsentKeys::Find(const RecordKey& key, uint64_t tenure) const {
  const uint64_t hash = HashOfAbsentKey(key);
  for (const auto* const entries : {&newer_, &older_}) {
    const auto found = entries->find(hash);
    if (found != entries->end() && found->second.tenure == tenure) return found->second.version;
  }
  return std::nullopt;
}

void AbsentKeys::Note(const RecordKey& key, uint64_t tenure, AbsentVersion version) {
  if (newer_.size() >= kKeysKept) older_ = std::exchange(newer_, {});
  const uint64_t hash = HashOfAbsentKey(key);
  older_.erase(hash);
  newer_[hash] = {tenure, version};
}

void AbsentKeys::Forget(const RecordKey& key) {
  if (empty()) return;
  const uint64_t hash = HashOfAbsentKey(key);
  newer_.erase(hash);
  older_.erase(hash);
}

}  // namespace henge
