// The subscribers of one node, by channel and by pattern.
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

namespace henge {

// Has room for the channel of the longest key's events.
inline constexpr size_t kChannelNameBytesMax = size_t{8} << 10;
inline constexpr size_t kChannelPatternBytesMax = 256;
// Different patterns on one node. Each message is compared with all of them.
inline constexpr size_t kChannelPatternsMax = 8192;
// The memory of subscriptions: of one subscriber, and of all.
inline constexpr size_t kSubscriberBytesMax = size_t{32} << 20;
inline constexpr size_t kSubscribersBytesMax = size_t{128} << 20;
// The names that one node lists.
inline constexpr size_t kChannelListBytesMax = size_t{8} << 20;

// Returns the memory of one subscription, or of a name that another member's subscribers have. Either takes two copies
// of the name, and three nodes of trees.
inline size_t BytesOfSubscription(const std::string& name) {
  constexpr size_t kTreeNodesBytes = 224;
  return 2 * name.size() + kTreeNodesBytes;
}

class Subscriber {
 public:
  virtual ~Subscriber() = default;

  // Unique in its node.
  virtual uint64_t id() const = 0;
  // `pattern` is null if it has named the channel itself. It must neither block nor call the table.
  virtual void Deliver(const ChannelMessagePtr& message, const std::string* pattern) = 0;
};

// The subscriptions of one subscriber, by ChannelKind.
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

  // Takes all names, or none if that would pass a limit. All different names of this node may take
  // `all_names_bytes_max`.
  absl::StatusOr<SubscriptionSteps> Add(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind,
                                        std::vector<std::string> names, size_t all_names_bytes_max = SIZE_MAX);
  // Without names: all of that kind.
  SubscriptionSteps Remove(uint64_t id, ChannelKind kind, std::vector<std::string> names);

  struct Delivered {
    uint32_t receivers = 0;
    bool complete = true;  // false: kChannelMatchStepsMax has left some patterns out
  };
  Delivered Deliver(const ChannelMessagePtr& message) const;
  uint32_t Count(ChannelKind kind, const std::string& name) const;
  // None if they are too many, or the pattern is too costly.
  std::optional<std::vector<std::string>> List(ChannelKind kind, const std::string& pattern) const;

 private:
  struct Entry {
    std::shared_ptr<Subscriber> subscriber;
    std::array<std::set<std::string>, kChannelKinds> names;
    size_t bytes = 0;

    SubscriptionCounts counts() const { return {names[0].size(), names[1].size(), names[2].size()}; }
  };
  using ByName = std::map<std::string, std::map<uint64_t, Subscriber*>>;

  absl::Status CheckRoom(uint64_t id, ChannelKind kind, const std::vector<std::string>& names,
                         size_t all_names_bytes_max) const;

  std::map<uint64_t, Entry> subscribers_;
  std::array<ByName, kChannelKinds> by_name_;
  size_t bytes_ = 0;
  size_t name_bytes_ = 0;  // as bytes_, but each name counts once
};

}  // namespace henge
