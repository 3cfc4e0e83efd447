// Indexes the members of one collection by name and by rank. Each search takes logarithmic time.
//
// A pure value; it doesn't own the elements. A sorted set is ranked by score, then by name. A list, a stream and the
// pieces of a string are ranked by name. A hash and a set are ranked by a fixed hash of the name.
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

  // Returns the member with this name, or null.
  const Element* Find(std::string_view name) const { return by_name_.Find(NumberOfName(name), name); }
  // Returns the member with this rank, which must be below size().
  const Element& At(size_t rank) const;
  size_t RankOf(const Element& member) const;
  // Returns how many members of a list or a stream have a smaller name.
  size_t CountBelow(std::string_view name) const { return by_name_.CountBelow(NumberOfName(name), name); }
  // Returns how many members of a sorted set have a smaller score, or this score and a smaller name.
  size_t CountBelow(double score, std::string_view name) const;
  // Returns how many members of a sorted set have at most this score.
  size_t CountUpTo(double score) const;

  // Walk visits the members from `rank` on, forwards or backwards, while `visit` returns true. It visits none if `rank`
  // is out of range. `visit` must not change the collection.
  using Visitor = absl::FunctionRef<bool(const Element&)>;
  void Walk(size_t rank, bool backwards, Visitor visit) const;

  // Appends about `count` members of a hash, set or sorted set, from `cursor` on. Returns the next cursor, or 0 at the
  // end. A cursor comes from a name's hash (short_cursor.h), so it is valid on any node.
  uint64_t Scan(uint64_t cursor, size_t count, std::vector<const Element*>* members) const;

  // Returns how many fields of a hash have an expiry.
  size_t expiring() const { return type_ == KeyType::kHash ? by_number_.size() : 0; }
  // Returns how many fields of a hash have expired by `now_ms`.
  size_t CountExpired(int64_t now_ms) const;
  // Returns the field with this rank in the order of expiry. `rank` must be below expiring().
  const Element& ExpiringAt(size_t rank) const;

  // Inserts `member`. Returns the element of the same name that it replaced, or null.
  const Element* Put(const Element& member);
  void Erase(const Element& member);

 private:
  uint64_t NumberOfName(std::string_view name) const;

  KeyType type_;
  RankTree by_name_;
  RankTree by_number_;  // Orders a sorted set by score, or a hash's expiring fields by expiry.
};

}  // namespace henge
