#include "coordinator/channels/subscriber_table.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "redis/glob.h"

namespace henge {

absl::Status SubscriberTable::CheckCapacity(uint64_t id, ChannelKind kind, const std::vector<std::string>& names,
                                            size_t all_names_bytes_max) const {
  const bool patterns = kind == ChannelKind::kPattern;
  const size_t name_bytes_max = patterns ? kChannelPatternBytesMax : kChannelNameBytesMax;
  const ByName& known = by_name_[static_cast<size_t>(kind)];
  size_t bytes = 0;
  size_t new_name_bytes = 0;
  size_t different = known.size();
  for (const std::string& name : names) {
    if (name.size() > name_bytes_max) {
      return absl::InvalidArgumentError(
          absl::StrCat(patterns ? "a pattern" : "a channel name", " has at most ", name_bytes_max, " bytes"));
    }
    const auto at = known.find(name);
    if (at == known.end()) {
      ++different;
      new_name_bytes += BytesOfSubscription(name);
    }
    if (at == known.end() || !at->second.contains(id)) bytes += BytesOfSubscription(name);
  }
  const auto own = subscribers_.find(id);
  if (bytes + (own == subscribers_.end() ? 0 : own->second.bytes) > kSubscriberBytesMax) {
    return absl::ResourceExhaustedError("this connection has too many subscriptions: end some");
  }
  if (bytes + bytes_ > kSubscribersBytesMax || (patterns && different > kChannelPatternsMax)) {
    return absl::ResourceExhaustedError("this node has too many subscriptions: end some, or use another node");
  }
  if (new_name_bytes > 0 && name_bytes_ + new_name_bytes > all_names_bytes_max) {
    return absl::ResourceExhaustedError(
        "the cluster has too many channels with subscribers: end some, or raise limits.subscription_memory");
  }
  return absl::OkStatus();
}

absl::StatusOr<SubscriptionSteps> SubscriberTable::Add(const std::shared_ptr<Subscriber>& subscriber, ChannelKind kind,
                                                       std::vector<std::string> names, size_t all_names_bytes_max,
                                                       MonotonicTime now) {
  HENGE_RETURN_IF_ERROR(CheckCapacity(subscriber->id(), kind, names, all_names_bytes_max));
  const auto index = static_cast<size_t>(kind);
  SubscriptionSteps steps;
  for (std::string& name : names) {
    Entry& entry = subscribers_[subscriber->id()];
    entry.subscriber = subscriber;
    if (entry.names[index].insert(name).second) {
      const auto [named, is_new] = by_name_[index].try_emplace(name);
      named->second.emplace(subscriber->id(), Subscription{subscriber.get(), now});
      if (is_new) name_bytes_ += BytesOfSubscription(name);
      entry.bytes += BytesOfSubscription(name);
      bytes_ += BytesOfSubscription(name);
    }
    steps.push_back({std::move(name), entry.counts()});
  }
  return steps;
}

SubscriptionSteps SubscriberTable::Remove(uint64_t id, ChannelKind kind, std::vector<std::string> names) {
  const auto index = static_cast<size_t>(kind);
  Entry& entry = subscribers_[id];
  if (names.empty()) names.assign(entry.names[index].begin(), entry.names[index].end());
  SubscriptionSteps steps;
  for (std::string& name : names) {
    if (entry.names[index].erase(name) > 0) {
      const auto at = by_name_[index].find(name);
      HENGE_CHECK(at != by_name_[index].end());
      at->second.erase(id);
      if (at->second.empty()) {
        by_name_[index].erase(at);
        name_bytes_ -= BytesOfSubscription(name);
      }
      entry.bytes -= BytesOfSubscription(name);
      bytes_ -= BytesOfSubscription(name);
    }
    steps.push_back({std::move(name), entry.counts()});
  }
  if (entry.bytes == 0) subscribers_.erase(id);
  return steps;
}

SubscriberTable::Delivered SubscriberTable::Deliver(const ChannelMessagePtr& message, MonotonicTime born) const {
  Delivered delivered;
  const auto deliver = [&](const ByName::mapped_type& to, const std::string* pattern) {
    for (const auto& [id, subscription] : to) {
      if (subscription.since > born) continue;
      subscription.subscriber->Deliver(message, pattern);
      ++delivered.receivers;
    }
  };
  const ByName& channels =
      by_name_[static_cast<size_t>(message->sharded ? ChannelKind::kSharded : ChannelKind::kPlain)];
  if (const auto at = channels.find(message->channel); at != channels.end()) deliver(at->second, nullptr);
  if (message->sharded) return delivered;
  int64_t steps = 0;
  for (const auto& [pattern, to] : by_name_[static_cast<size_t>(ChannelKind::kPattern)]) {
    if (steps > kChannelMatchStepsMax) return {delivered.receivers, /*complete=*/false};
    Glob glob(pattern);
    if (glob.Matches(message->channel)) deliver(to, &pattern);
    steps += glob.steps();
  }
  return delivered;
}

uint32_t SubscriberTable::Count(ChannelKind kind, const std::string& name) const {
  const ByName& known = by_name_[static_cast<size_t>(kind)];
  const auto at = known.find(name);
  return at == known.end() ? 0 : static_cast<uint32_t>(at->second.size());
}

std::optional<std::vector<std::string>> SubscriberTable::List(ChannelKind kind, const std::string& pattern) const {
  Glob glob(pattern);
  std::vector<std::string> found;
  size_t bytes = 0;
  for (const auto& [name, to] : by_name_[static_cast<size_t>(kind)]) {
    if (pattern == "*" || glob.Matches(name)) bytes += found.emplace_back(name).size();
    if (bytes > kChannelListBytesMax || glob.too_costly()) return std::nullopt;
  }
  return found;
}

}  // namespace henge
