// A B-tree of elements that can also find them by rank. Elements are ordered by a number, then by name.
//
// A pure value; it doesn't own the elements. The nodes hold the numbers, so a search reads few elements. Abseil's
// ordered containers don't support ranks, and a binary tree takes three times the memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "redis/model/types/element.h"

namespace henge {

class RankTree {
 public:
  struct Entry {
    uint64_t number = 0;
    const Element* element = nullptr;
  };

  size_t size() const { return root_.size; }
  // Returns the element with this number and name, or null.
  const Element* Find(uint64_t number, std::string_view name) const;
  // Returns how many entries sort before this number and name.
  size_t CountBelow(uint64_t number, std::string_view name) const;
  // Walk visits the entries from `rank` on, forwards or backwards, while `visit` returns true.
  using Visitor = absl::FunctionRef<bool(const Entry&)>;
  void Walk(size_t rank, bool backwards, Visitor visit) const;

  // Put and Erase return the element that had this number and name before, or null.
  const Element* Put(const Entry& entry);
  const Element* Erase(uint64_t number, std::string_view name);

 private:
  struct Node {
    size_t size = 0;
    std::vector<Entry> entries;  // A leaf's entries, or the first entry of each child of an inner node.
    std::vector<Node> children;
  };

  static const Element* PutInto(Node& node, const Entry& entry);
  static const Element* EraseFrom(Node& node, uint64_t number, std::string_view name);
  static void SplitChild(Node& parent, size_t index);
  static void JoinChildren(Node& parent, size_t left);
  static bool WalkFrom(const Node& node, size_t rank, bool backwards, Visitor visit);

  Node root_;
};

}  // namespace henge
