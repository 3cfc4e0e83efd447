// SubscriberTable holds the subscribers of one node, indexed by channel and by pattern.
//
// Owned by the ChannelHub; control loop only.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/channels/channel_call.h"
#include "core/base/time.h"

namespace henge {

// Maximum length of a channel name. It is large enough for the keyspace notifications of the longest key, whose channel
// name contains the key.
inline constexpr size_t kChannelNameBytesMax = size_t{8} << 10;
inline constexpr size_t kChannelPatternBytesMax = 256;
// Maximum number of distinct patterns on one node. Each message is compared with all of them.
inline constexpr size_t kChannelPatternsMax = 8192;
// Maximum memory of the subscriptions of one subscriber, and of all subscribers of a node.
inline constexpr size_t kSubscriberBytesMax = size_t{32} << 20;
inline constexpr size_t kSubscribersBytesMax = size_t{128} << 20;
// Maximum total size of the names that one node returns from List().
inline constexpr size_t kChannelListBytesMax = size_t{8} << 20;

// Returns the memory of one subscription to the channel or pattern `name`. The same figure applies to an entry that
// counts another member's subscribers. Both take two copies of the name and three tree nodes.
inline size_t BytesOfSubscription(const std::string& name) {
  constexpr size_t kTreeNodesBytes = 224;
  return 2 * name.size() + kTreeNodesBytes;
}

class Subscriber {
 public:
  virtual ~Subscriber() = default;

  // Returns an id that is unique within the node.
  virtual uint64_t id() const = 0;
  // Hands `message` to the subscriber. `pattern` is the pattern that matched, or null for a subscription to the channel
  // itself. Must neither block nor call the table.
  virtual void Deliver(const ChannelMessagePtr& message, const std::string* pattern) = 0;
};

// The number of one subscriber's subscriptions of each ChannelKind.
using SubscriptionCounts = std::array<size_t, kChannelKinds>;

struct SubscriptionStep {
  std::string name;
  SubscriptionCounts after;
};
using SubscriptionSteps = std::vector<SubscriptionStep>;

class SubscriberTable {
 public:
  bool empty() const { return subscribers_.empty(); }
  size_t subscribers() const { return subscribers_.size(); }
  size_t names(ChannelKind kind) const { return by_name_[static_cast<size_t>(kind)].size(); }

  // Subscribes to all `names`, or to none if that would exceed a limit. `all_names_bytes_max` limits the memory of all
  // distinct channel names and patterns on this node.
  absl::StatusOr<SubscriptionSteps> Add(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind,
                                        std::vector<std::string> names, size_t all_names_bytes_max = SIZE_MAX,
                                        MonotonicTime now = {});
  // Ends the subscriptions to `names`, or all subscriptions of `kind` if `names` is empty.
  SubscriptionSteps Remove(uint64_t id, ChannelKind kind, std::vector<std::string> names);

  struct Delivered {
    uint32_t receivers = 0;
    bool complete = true;  // False if some patterns were skipped because of kChannelMatchStepsMax.
  };
  // Hands `message` to the subscriptions that were added no later than `born`.
  Delivered Deliver(const ChannelMessagePtr& message, MonotonicTime born = MonotonicTime::max()) const;
  uint32_t Count(ChannelKind kind, const std::string& name) const;
  // Returns the subscribed names that match `pattern`, or nullopt if they are too many or the pattern is too costly.
  std::optional<std::vector<std::string>> List(ChannelKind kind, const std::string& pattern) const;

 private:
  struct Entry {
    std::shared_ptr<Subscriber> subscriber;
    std::array<std::set<std::string>, kChannelKinds> names;
    size_t bytes = 0;

    SubscriptionCounts counts() const { return {names[0].size(), names[1].size(), names[2].size()}; }
  };
  struct Subscription {
    Subscriber* subscriber;
    MonotonicTime since;
  };
  using ByName = std::map<std::string, std::map<uint64_t, Subscription>>;

  absl::Status CheckCapacity(uint64_t id, ChannelKind kind, const std::vector<std::string>& names,
                             size_t all_names_bytes_max) const;

  std::map<uint64_t, Entry> subscribers_;
  std::array<ByName, kChannelKinds> by_name_;
  // The memory of all subscriptions.
  size_t bytes_ = 0;
  size_t name_bytes_ = 0;  // The memory of all subscribed names, counting each name once.
};

}  // namespace henge
