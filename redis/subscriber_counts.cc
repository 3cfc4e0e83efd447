#include "redis/subscriber_counts.h"

#include "core/base/hash.h"

namespace henge {

SubscriberCounts::PartId SubscriberCounts::PartOf(ChannelKind kind, const std::string& name) {
  return {kind, static_cast<uint8_t>(Hash64(name))};
}

const SubscriberCounts::Part* SubscriberCounts::Find(PartId id) const {
  const auto at = parts_.find(id);
  return at == parts_.end() ? nullptr : at->second.get();
}

size_t SubscriberCounts::names(ChannelKind kind) const {
  size_t sum = 0;
  for (const auto& [id, part] : parts_) {
    if (id.first == kind) sum += part->size();
  }
  return sum;
}

uint32_t SubscriberCounts::Of(ChannelKind kind, const std::string& name) const {
  const Part* const part = Find(PartOf(kind, name));
  if (part == nullptr) return 0;
  const auto at = part->find(name);
  return at == part->end() ? 0 : at->second;
}

void SubscriberCounts::ForEach(ChannelKind kind, absl::FunctionRef<bool(const std::string&, uint32_t)> visit) const {
  for (auto at = parts_.lower_bound(PartId(kind, 0)); at != parts_.end() && at->first.first == kind; ++at) {
    for (const auto& [name, subscribers] : *at->second) {
      if (!visit(name, subscribers)) return;
    }
  }
}

void SubscriberCounts::Set(std::span<const ChannelCount> counts) {
  std::map<PartId, Part> changed;
  for (const ChannelCount& count : counts) {
    const auto [at, is_new] = changed.try_emplace(PartOf(count.kind, count.name));
    if (const Part* const before = Find(at->first); is_new && before != nullptr) at->second = *before;
    if (count.subscribers == 0) {
      at->second.erase(count.name);
    } else {
      at->second[count.name] = count.subscribers;
    }
  }
  for (auto& [id, part] : changed) {
    if (part.empty()) {
      parts_.erase(id);
    } else {
      parts_[id] = std::make_shared<const Part>(std::move(part));
    }
  }
}

bool SubscriberCounts::ChangesSince(const SubscriberCounts& earlier, size_t bytes_max,
                                    std::vector<ChannelCount>* changes) const {
  size_t bytes = 0;
  const auto add = [&](ChannelKind kind, const std::string& name, uint32_t subscribers) {
    if (bytes >= bytes_max) return false;
    bytes += name.size() + sizeof(subscribers);
    changes->push_back({kind, name, subscribers});
    return true;
  };
  for (const auto& [id, before] : earlier.parts_) {
    const Part* const now = Find(id);
    if (now == before.get()) continue;
    for (const auto& [name, subscribers] : *before) {
      const bool has_ended = now == nullptr || !now->contains(name);
      if (has_ended && !add(id.first, name, 0)) return false;
    }
  }
  for (const auto& [id, now] : parts_) {
    if (earlier.Find(id) == now.get()) continue;
    for (const auto& [name, subscribers] : *now) {
      if (earlier.Of(id.first, name) != subscribers && !add(id.first, name, subscribers)) return false;
    }
  }
  return true;
}

}  // namespace henge
