// Counts the subscribers of each channel and pattern. A pure value.
//
// A copy shares its memory with the original, and a change copies only one path of a hash trie. So each change of the
// cluster's subscriptions can make a new snapshot, which the scripts of all shards read without a lock.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/fields.h"

namespace henge {

// The kinds of name that SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE take.
enum class ChannelKind : uint8_t { kPlain = 0, kPattern = 1, kSharded = 2 };
inline constexpr size_t kChannelKinds = 3;

// The maximum number of steps for matching one message's channel against all patterns.
inline constexpr int64_t kChannelMatchStepsMax = 1'000'000;

struct ChannelCount {
  ChannelKind kind = ChannelKind::kPlain;
  std::string name;
  uint32_t subscribers = 0;

  static auto Fields(auto& m) {
    return field::List(field::Between(m.kind, ChannelKind::kPlain, ChannelKind::kSharded), m.name, m.subscribers);
  }
};

class SubscriberCounts {
 public:
  bool empty() const;
  size_t names(ChannelKind kind) const;
  uint32_t Of(ChannelKind kind, const std::string& name) const;
  // Visits each name that has subscribers, until `visit` returns false.
  void ForEach(ChannelKind kind, absl::FunctionRef<bool(const std::string&, uint32_t)> visit) const;

  // Sets the counts of the given names. A count of 0 removes its name.
  void Set(std::span<const ChannelCount> counts);
  // Appends the counts that turn `earlier` into this snapshot. Returns false if it left some out to stay near
  // `bytes_max`.
  bool ChangesSince(const SubscriberCounts& earlier, size_t bytes_max, std::vector<ChannelCount>* changes) const;

 private:
  struct Trie;

  // One trie for each ChannelKind; null if the kind has no names.
  std::array<std::shared_ptr<const Trie>, kChannelKinds> roots_;
};

using SubscriberCountsPtr = std::shared_ptr<const SubscriberCounts>;

}  // namespace henge
