#include "redis/model/types/rank_tree.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr size_t kNodeEntriesMax = 64;
constexpr size_t kNodeEntriesMin = 16;
// A node's capacity grows by this many entries instead of doubling. Spare capacity is costly, because the nodes make up
// a third of a collection's memory.
constexpr size_t kNodeGrowth = 8;
constexpr size_t kEntriesOfCacheLine = 64 / sizeof(RankTree::Entry);

struct NodePlace {
  size_t below = 0;  // How many entries sort before the searched one.
  bool found = false;

  size_t child() const { return found || below == 0 ? below : below - 1; }
};

NodePlace PlaceAmong(const std::vector<RankTree::Entry>& entries, uint64_t number, std::string_view name) {
  // Prefetch the node: in a large tree, the binary search would otherwise miss one cache line after another.
  for (size_t i = 0; i < entries.size(); i += kEntriesOfCacheLine) __builtin_prefetch(&entries[i]);
  const auto at = std::partition_point(entries.begin(), entries.end(), [&](const RankTree::Entry& entry) {
    return entry.number != number ? entry.number < number : entry.element->name() < name;
  });
  return {static_cast<size_t>(at - entries.begin()),
          at != entries.end() && at->number == number && at->element->name() == name};
}

template <class Item>
auto IteratorAt(std::vector<Item>& items, size_t index) {
  return items.begin() + static_cast<std::ptrdiff_t>(index);
}

template <class Item>
void MoveTail(std::vector<Item>& from, size_t first, std::vector<Item>& to) {
  if (from.size() <= first) return;
  to.reserve(to.size() + from.size() - first);
  std::move(IteratorAt(from, first), from.end(), std::back_inserter(to));
  from.resize(first);
  from.shrink_to_fit();
}

}  // namespace

const Element* RankTree::Find(uint64_t number, std::string_view name) const {
  for (const Node* node = &root_;;) {
    const NodePlace place = PlaceAmong(node->entries, number, name);
    if (place.found) return node->entries[place.below].element;
    if (node->children.empty() || place.below == 0) return nullptr;
    node = &node->children[place.child()];
  }
}

size_t RankTree::CountBelow(uint64_t number, std::string_view name) const {
  size_t count = 0;
  for (const Node* node = &root_;;) {
    const NodePlace place = PlaceAmong(node->entries, number, name);
    if (node->children.empty()) return count + place.below;
    for (size_t i = 0; i < place.child(); ++i) count += node->children[i].size;
    node = &node->children[place.child()];
  }
}

void RankTree::Walk(size_t rank, bool backwards, Visitor visit) const {
  if (rank < size()) WalkFrom(root_, rank, backwards, visit);
}

bool RankTree::WalkFrom(const Node& node, size_t rank, bool backwards, Visitor visit) {
  // A backward step from index 0 wraps around to SIZE_MAX, which also ends the loops.
  const size_t step = backwards ? SIZE_MAX : 1;
  if (node.children.empty()) {
    while (rank < node.size && visit(node.entries[rank])) rank += step;
    return rank >= node.size;
  }
  size_t child = 0;
  while (rank >= node.children[child].size) rank -= node.children[child++].size;
  while (WalkFrom(node.children[child], rank, backwards, visit)) {
    child += step;
    if (child >= node.children.size()) return true;
    rank = backwards ? node.children[child].size - 1 : 0;
  }
  return false;
}

const Element* RankTree::Put(const Entry& entry) {
  const Element* const replaced = PutInto(root_, entry);
  if (root_.entries.size() >= kNodeEntriesMax) {
    Node only = std::exchange(root_, {.size = root_.size, .entries = {root_.entries[0]}, .children = {}});
    root_.children.push_back(std::move(only));
    SplitChild(root_, 0);
  }
  return replaced;
}

const Element* RankTree::PutInto(Node& node, const Entry& entry) {
  const NodePlace place = PlaceAmong(node.entries, entry.number, entry.element->name());
  if (node.children.empty()) {
    if (place.found) return std::exchange(node.entries[place.below], entry).element;
    if (node.size == node.entries.capacity()) node.entries.reserve(node.size + kNodeGrowth);
    node.entries.insert(IteratorAt(node.entries, place.below), entry);
    ++node.size;
    return nullptr;
  }
  Node& child = node.children[place.child()];
  const Element* const replaced = PutInto(child, entry);
  if (replaced == nullptr) ++node.size;
  if (place.found || place.below == 0) node.entries[place.child()] = entry;
  if (child.entries.size() >= kNodeEntriesMax) SplitChild(node, place.child());
  return replaced;
}

const Element* RankTree::Erase(uint64_t number, std::string_view name) {
  const Element* const erased = EraseFrom(root_, number, name);
  if (root_.children.size() == 1) root_ = std::exchange(root_.children[0], {});
  return erased;
}

const Element* RankTree::EraseFrom(Node& node, uint64_t number, std::string_view name) {
  const NodePlace place = PlaceAmong(node.entries, number, name);
  if (node.children.empty()) {
    if (!place.found) return nullptr;
    const Element* const erased = node.entries[place.below].element;
    node.entries.erase(IteratorAt(node.entries, place.below));
    --node.size;
    return erased;
  }
  Node& child = node.children[place.child()];
  const Element* const erased = EraseFrom(child, number, name);
  if (erased == nullptr) return nullptr;
  --node.size;
  if (place.found) node.entries[place.child()] = child.entries[0];
  if (child.entries.size() < kNodeEntriesMin) JoinChildren(node, std::min(place.child(), node.children.size() - 2));
  return erased;
}

void RankTree::SplitChild(Node& parent, size_t index) {
  Node& left = parent.children[index];
  const size_t half = left.entries.size() / 2;
  Node right;
  MoveTail(left.entries, half, right.entries);
  MoveTail(left.children, half, right.children);
  if (right.children.empty()) right.size = right.entries.size();
  for (const Node& child : right.children) right.size += child.size;
  left.size -= right.size;
  parent.entries.insert(IteratorAt(parent.entries, index + 1), right.entries[0]);
  parent.children.insert(IteratorAt(parent.children, index + 1), std::move(right));
}

void RankTree::JoinChildren(Node& parent, size_t left) {
  HENGE_CHECK(left + 1 < parent.children.size());
  Node& joined = parent.children[left];
  Node& right = parent.children[left + 1];
  MoveTail(right.entries, 0, joined.entries);
  MoveTail(right.children, 0, joined.children);
  joined.size += right.size;
  parent.entries.erase(IteratorAt(parent.entries, left + 1));
  parent.children.erase(IteratorAt(parent.children, left + 1));
  if (joined.entries.size() >= kNodeEntriesMax) SplitChild(parent, left);
}

}  // namespace henge
