// The members that the pages of a collection show. After a merge or a move, a member may lie in several pages; the
// index then gets the join of these copies (T35).
//
// A pure value, owned by its Collection. The pages own the copies.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "core/model/types/cell.h"
#include "core/model/types/member_index.h"

namespace henge {

// What an element takes in memory, with its places in a page and in the index.
size_t MemoryOf(const Element& element);

class ShownMembers {
 public:
  explicit ShownMembers(KeyType type = KeyType::kNone) : index_(type) {}

  const MemberIndex& index() const { return index_; }
  size_t bytes() const { return bytes_; }

  // The last one has the newest part.
  using Copies = absl::InlinedVector<const Element*, 2>;
  Copies CopiesOf(std::string_view name) const;

  // Both have one name, or one of them is null. Returns the join that this has outdated, if there is one.
  using ResetsOf = absl::FunctionRef<std::span<const SubtotalReset>(PageNumber)>;
  Element::Ptr Exchange(const Element* old, const Element* fresh, ResetsOf resets_of);

 private:
  struct Scattered {
    Copies copies;
    Element::Ptr joined;
  };

  MemberIndex index_;
  std::map<std::string, Scattered, std::less<>> scattered_;
  size_t bytes_ = 0;
};

}  // namespace henge
