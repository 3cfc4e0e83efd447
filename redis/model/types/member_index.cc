#include "redis/model/types/member_index.h"

#include <algorithm>
#include <bit>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "redis/model/types/short_cursor.h"

namespace henge {
namespace {

// Maps a score to an integer of the same order. 0 and -0 map to the same integer.
uint64_t NumberOfScore(double score) {
  const auto bits = std::bit_cast<uint64_t>(score == 0 ? 0.0 : score);
  return score < 0 ? ~bits : bits | uint64_t{1} << 63;
}

uint64_t ExpiryNumberOf(const Element& member) { return static_cast<uint64_t>(member.expires_at_ms()); }

}  // namespace

uint64_t MemberIndex::NumberOfName(std::string_view name) const {
  const bool is_ordered = type_ == KeyType::kList || type_ == KeyType::kStream || type_ == KeyType::kString;
  if (!is_ordered) return Hash64(name) >> (64 - kScanPositionBits);
  uint64_t number = 0;
  for (size_t i = 0; i < sizeof(number); ++i)
    number = number << 8 | (i < name.size() ? static_cast<uint8_t>(name[i]) : 0);
  return number;
}

const Element& MemberIndex::At(size_t rank) const {
  const Element* found = nullptr;
  Walk(rank, /*backwards=*/false, [&found](const Element& member) {
    found = &member;
    return false;
  });
  HENGE_CHECK(found != nullptr);
  return *found;
}

size_t MemberIndex::RankOf(const Element& member) const {
  return type_ == KeyType::kSortedSet ? CountBelow(member.score(), member.name()) : CountBelow(member.name());
}

size_t MemberIndex::CountBelow(double score, std::string_view name) const {
  return by_number_.CountBelow(NumberOfScore(score), name);
}

size_t MemberIndex::CountUpTo(double score) const { return by_number_.CountBelow(NumberOfScore(score) + 1, ""); }

void MemberIndex::Walk(size_t rank, bool backwards, Visitor visit) const {
  const RankTree& ranks = type_ == KeyType::kSortedSet ? by_number_ : by_name_;
  ranks.Walk(rank, backwards, [visit](const RankTree::Entry& entry) { return visit(*entry.element); });
}

uint64_t MemberIndex::Scan(uint64_t cursor, size_t count, std::vector<const Element*>* members) const {
  uint64_t next = 0;
  uint64_t end = 0;
  size_t taken = 0;
  by_name_.Walk(by_name_.CountBelow(PositionOfCursor(cursor), ""), /*backwards=*/false,
                [&](const RankTree::Entry& entry) {
                  // Members with nearly equal hashes go into one reply, because a cursor can't point between them.
                  if (taken >= std::max<size_t>(count, 1) && entry.number >= end) {
                    next = CursorOfPageEnd(end);
                    return false;
                  }
                  ++taken;
                  members->push_back(entry.element);
                  end = PageEndAfter(entry.number);
                  return true;
                });
  return next;
}

size_t MemberIndex::CountExpired(int64_t now_ms) const {
  return expiring() == 0 ? 0 : by_number_.CountBelow(static_cast<uint64_t>(now_ms) + 1, "");
}

const Element& MemberIndex::ExpiringAt(size_t rank) const {
  HENGE_CHECK(rank < expiring());
  const Element* found = nullptr;
  by_number_.Walk(rank, /*backwards=*/false, [&found](const RankTree::Entry& entry) {
    found = entry.element;
    return false;
  });
  return *found;
}

const Element* MemberIndex::Put(const Element& member) {
  const Element* const replaced = by_name_.Put({NumberOfName(member.name()), &member});
  if (replaced != nullptr && ExpiryNumberOf(*replaced) != 0) by_number_.Erase(ExpiryNumberOf(*replaced), member.name());
  if (ExpiryNumberOf(member) != 0) by_number_.Put({ExpiryNumberOf(member), &member});
  if (type_ != KeyType::kSortedSet) return replaced;
  if (replaced != nullptr) by_number_.Erase(NumberOfScore(replaced->score()), replaced->name());
  by_number_.Put({NumberOfScore(member.score()), &member});
  return replaced;
}

void MemberIndex::Erase(const Element& member) {
  by_name_.Erase(NumberOfName(member.name()), member.name());
  if (ExpiryNumberOf(member) != 0) by_number_.Erase(ExpiryNumberOf(member), member.name());
  if (type_ == KeyType::kSortedSet) by_number_.Erase(NumberOfScore(member.score()), member.name());
}

}  // namespace henge
