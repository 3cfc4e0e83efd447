// A B-tree of elements that also finds them by their rank. They are ordered by a number, then by their names.
//
// A pure value; it doesn't own the elements. The numbers lie in the nodes, so a search reads few elements. The ordered
// containers of Abseil know no ranks, and a binary tree takes three times the memory.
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
  // Null if there is none.
  const Element* Find(uint64_t number, std::string_view name) const;
  // The entries before this place.
  size_t CountBelow(uint64_t number, std::string_view name) const;
  // Goes from the entry with this rank towards the end, or the beginning, while `visit` returns true.
  using Visitor = absl::FunctionRef<bool(const Entry&)>;
  void Walk(size_t rank, bool backwards, Visitor visit) const;

  // Both return the element that had this place, or null.
  const Element* Put(const Entry& entry);
  const Element* Erase(uint64_t number, std::string_view name);

 private:
  struct Node {
    size_t size = 0;
    std::vector<Entry> entries;  // of a leaf; else the first one of each child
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
