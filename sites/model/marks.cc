#include "sites/model/marks.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace henge {

void Marks::Add(PartitionId partition, const Mark& mark) {
  Mark& held = waiting_.try_emplace(partition, mark).first->second;
  held = {held.segments | mark.segments, std::min(held.number, mark.number), std::min(held.at, mark.at)};
}

void Marks::Drop(PartitionId partition) {
  waiting_.erase(partition);
  walked_.erase(partition);
}

std::vector<PartitionId> Marks::BeginWalk(size_t count, Ready ready) {
  HENGE_CHECK(walked_.empty());
  std::vector<PartitionId> begun;
  auto at = waiting_.lower_bound(next_);
  for (size_t left = waiting_.size(); left > 0 && begun.size() < count; --left) {
    if (at == waiting_.end()) at = waiting_.begin();
    const auto present = at++;
    next_ = PartitionId(static_cast<uint16_t>(present->first.value() + 1));
    if (!ready(present->first, present->second)) continue;
    begun.push_back(present->first);
    walked_.insert(waiting_.extract(present));
  }
  return begun;
}

MarkedSegments Marks::Walked(PartitionId partition) const {
  const auto found = walked_.find(partition);
  return found == walked_.end() ? MarkedSegments() : found->second.segments;
}

void Marks::End(PartitionId partition, const MarkedSegments& segments) {
  const auto found = walked_.find(partition);
  if (found == walked_.end()) return;
  found->second.segments &= ~segments;
  if (found->second.segments.none()) walked_.erase(found);
}

void Marks::EndWalk() {
  for (const auto& [partition, mark] : std::exchange(walked_, {})) Add(partition, mark);
}

const Marks::Mark* Marks::Waiting(PartitionId partition) const {
  const auto found = waiting_.find(partition);
  return found == waiting_.end() ? nullptr : &found->second;
}

void Marks::EndWalk(PartitionId partition) {
  if (const auto left = walked_.extract(partition)) Add(partition, left.mapped());
}

bool Marks::HasUpTo(uint64_t number) const {
  const auto is_old = [number](const ByPartition::value_type& one) { return one.second.number <= number; };
  return std::ranges::any_of(waiting_, is_old) || std::ranges::any_of(walked_, is_old);
}

bool Marks::HasUpTo(uint64_t number, PartitionId partition) const {
  const auto has = [&](const ByPartition& marks) {
    const auto found = marks.find(partition);
    return found != marks.end() && found->second.number <= number;
  };
  return has(waiting_) || has(walked_);
}

size_t Marks::CountSegments() const {
  size_t count = 0;
  for (const auto& [partition, mark] : waiting_) count += (mark.segments & ~Walked(partition)).count();
  for (const auto& [partition, mark] : walked_) count += mark.segments.count();
  return count;
}

std::optional<MonotonicTime> Marks::Oldest() const {
  std::optional<MonotonicTime> oldest;
  for (const ByPartition* const marks : {&waiting_, &walked_}) {
    for (const auto& [partition, mark] : *marks) oldest = std::min(oldest.value_or(mark.at), mark.at);
  }
  return oldest;
}

std::map<PartitionId, MarkedSegments> Marks::All() const {
  std::map<PartitionId, MarkedSegments> all;
  for (const ByPartition* const marks : {&waiting_, &walked_}) {
    for (const auto& [partition, mark] : *marks) all[partition] |= mark.segments;
  }
  return all;
}

}  // namespace henge
