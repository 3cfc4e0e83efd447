#include "redis/subscriber_counts.h"

#include <algorithm>

#include "core/base/hash.h"

namespace henge {

// A node of the trie. It never changes once it is shared. All leaves have the same depth, and an empty node is null.
struct SubscriberCounts::Trie {
  using Ptr = std::shared_ptr<const Trie>;
  using Visit = absl::FunctionRef<bool(const std::string&, uint32_t)>;

  // With a million names, a leaf holds about 15.
  static constexpr size_t kFanOut = 16;
  static constexpr int kHeight = 4;

  size_t names = 0;
  std::vector<Ptr> children;               // Empty in a leaf.
  std::map<std::string, uint32_t> counts;  // Empty in an inner node.

  static size_t NamesOf(const Ptr& node) { return node == nullptr ? 0 : node->names; }

  uint32_t CountOf(const std::string& name) const {
    const auto at = counts.find(name);
    return at == counts.end() ? 0 : at->second;
  }

  static Ptr With(const Ptr& before, int height, uint64_t hash, const ChannelCount& count) {
    auto node = before == nullptr ? std::make_shared<Trie>() : std::make_shared<Trie>(*before);
    if (height > 0) {
      node->children.resize(kFanOut);
      Ptr& child = node->children[hash % kFanOut];
      node->names -= NamesOf(child);
      child = With(child, height - 1, hash / kFanOut, count);
      node->names += NamesOf(child);
    } else {
      node->counts.erase(count.name);
      if (count.subscribers > 0) node->counts.emplace(count.name, count.subscribers);
      node->names = node->counts.size();
    }
    if (node->names == 0) return nullptr;
    return node;
  }

  // These two return false as soon as `visit` does.
  static bool VisitAll(const Ptr& node, Visit visit) {
    if (node == nullptr) return true;
    return std::ranges::all_of(node->counts, [visit](const auto& one) { return visit(one.first, one.second); }) &&
           std::ranges::all_of(node->children, [visit](const Ptr& child) { return VisitAll(child, visit); });
  }

  static bool VisitChanges(const Ptr& before, const Ptr& now, Visit visit) {
    if (before == now) return true;
    if (before == nullptr) return VisitAll(now, visit);
    if (now == nullptr) return VisitAll(before, [visit](const std::string& name, uint32_t) { return visit(name, 0); });
    for (const auto& [name, subscribers] : before->counts) {
      if (!now->counts.contains(name) && !visit(name, 0)) return false;
    }
    for (const auto& [name, subscribers] : now->counts) {
      if (before->CountOf(name) != subscribers && !visit(name, subscribers)) return false;
    }
    for (size_t i = 0; i < now->children.size(); ++i) {
      if (!VisitChanges(before->children[i], now->children[i], visit)) return false;
    }
    return true;
  }
};

bool SubscriberCounts::empty() const {
  return std::ranges::all_of(roots_, [](const Trie::Ptr& root) { return root == nullptr; });
}

size_t SubscriberCounts::names(ChannelKind kind) const { return Trie::NamesOf(roots_[static_cast<size_t>(kind)]); }

uint32_t SubscriberCounts::Of(ChannelKind kind, const std::string& name) const {
  const Trie* node = roots_[static_cast<size_t>(kind)].get();
  for (uint64_t hash = Hash64(name); node != nullptr && !node->children.empty(); hash /= Trie::kFanOut) {
    node = node->children[hash % Trie::kFanOut].get();
  }
  return node == nullptr ? 0 : node->CountOf(name);
}

void SubscriberCounts::ForEach(ChannelKind kind, absl::FunctionRef<bool(const std::string&, uint32_t)> visit) const {
  Trie::VisitAll(roots_[static_cast<size_t>(kind)], visit);
}

void SubscriberCounts::Set(std::span<const ChannelCount> counts) {
  for (const ChannelCount& count : counts) {
    Trie::Ptr& root = roots_[static_cast<size_t>(count.kind)];
    root = Trie::With(root, Trie::kHeight, Hash64(count.name), count);
  }
}

bool SubscriberCounts::ChangesSince(const SubscriberCounts& earlier, size_t bytes_max,
                                    std::vector<ChannelCount>* changes) const {
  size_t bytes = 0;
  for (size_t kind = 0; kind < kChannelKinds; ++kind) {
    const auto add = [&](const std::string& name, uint32_t subscribers) {
      if (bytes >= bytes_max) return false;
      bytes += name.size() + sizeof(subscribers);
      changes->push_back({static_cast<ChannelKind>(kind), name, subscribers});
      return true;
    };
    if (!Trie::VisitChanges(earlier.roots_[kind], roots_[kind], add)) return false;
  }
  return true;
}

}  // namespace henge
