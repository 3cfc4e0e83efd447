// The members of one collection, by name and by rank. Each search takes logarithmic time.
//
// A pure value; it doesn't own the elements. The ranks of a sorted set follow the scores, then the names. Those of a
// list, a stream or the pieces of a string follow the bytes of the names. Those of a hash or a set follow a fixed hash
// of the names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "redis/model/types/rank_tree.h"

namespace henge {

class MemberIndex {
 public:
  explicit MemberIndex(KeyType type = KeyType::kNone) : type_(type) {}

  KeyType type() const { return type_; }
  size_t size() const { return by_name_.size(); }
  bool empty() const { return size() == 0; }

  // Null if there is none.
  const Element* Find(std::string_view name) const { return by_name_.Find(NumberOfName(name), name); }
  // `rank` is below size().
  const Element& At(size_t rank) const;
  size_t RankOf(const Element& member) const;
  // Of a list or a stream: the members with a smaller name.
  size_t CountBelow(std::string_view name) const { return by_name_.CountBelow(NumberOfName(name), name); }
  // Of a sorted set: the members with a smaller score, or with this score and a smaller name.
  size_t CountBelow(double score, std::string_view name) const;
  // Of a sorted set: the members with at most this score.
  size_t CountUpTo(double score) const;

  // Goes from `rank`, if there is one, towards the end or the beginning while `visit` returns true. That must not
  // change the collection.
  using Visitor = absl::FunctionRef<bool(const Element&)>;
  void Walk(size_t rank, bool backwards, Visitor visit) const;

  // Of a hash, set or sorted set: appends about `count` members from `cursor` on, and returns the next cursor, which is
  // 0 at the end. A cursor is 53 bits of the hash of a name, so it stays valid on any node.
  uint64_t Scan(uint64_t cursor, size_t count, std::vector<const Element*>* members) const;

  // Of a hash: the fields that expire, those whose time is over, and the one with this rank by its expiry.
  size_t expiring() const { return type_ == KeyType::kHash ? by_number_.size() : 0; }
  size_t CountExpired(int64_t now_ms) const;
  const Element& ExpiringAt(size_t rank) const;

  // Returns the element that had the name, or null.
  const Element* Put(const Element& member);
  void Erase(const Element& member);

 private:
  uint64_t NumberOfName(std::string_view name) const;

  KeyType type_;
  RankTree by_name_;
  RankTree by_number_;  // a sorted set by its scores, or the fields of a hash that expire
};

}  // namespace henge
