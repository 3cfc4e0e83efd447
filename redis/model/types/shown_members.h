// The visible members of a collection, across all its pages. After a merge or a move, a member may have copies in
// several pages. The index then holds the join of the copies (T35).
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
#include "redis/model/types/cell.h"
#include "redis/model/types/member_index.h"

namespace henge {

// Returns the memory that an element takes, including its entries in a page and in the index.
size_t MemoryOf(const Element& element);

class ShownMembers {
 public:
  explicit ShownMembers(KeyType type = KeyType::kNone) : index_(type) {}

  const MemberIndex& index() const { return index_; }
  size_t bytes() const { return bytes_; }

  // Returns the hidden fields, or null if there are none. A field that has expired here is kept outside the index,
  // because another site may have renewed it (S28). A change of the field makes it visible again.
  const MemberIndex* hidden() const { return hidden_.get(); }
  void HideExpired(int64_t by_ms);
  void ShowExpired(int64_t by_ms);

  // One member's elements in all pages that hold it. The most recently written copy is last.
  using Copies = absl::InlinedVector<const Element*, 2>;
  Copies CopiesOf(std::string_view name) const;

  // Exchange replaces the member's copy `old` by `fresh`. Both have the same name, or one is null. If the index held an
  // element merged from several copies of the member, Exchange removes that element and returns it.
  using ResetsOf = absl::FunctionRef<std::span<const SubtotalReset>(PageNumber)>;
  Element::Ptr Exchange(const Element* old, const Element* fresh, ResetsOf resets_of);

 private:
  struct Scattered {
    Copies copies;
    Element::Ptr joined;
  };

  const Element* FindHidden(std::string_view name) const { return hidden_ == nullptr ? nullptr : hidden_->Find(name); }
  void ShowAgain(const Element& field);

  MemberIndex index_;
  std::unique_ptr<MemberIndex> hidden_;
  std::map<std::string, Scattered, std::less<>> scattered_;
  size_t bytes_ = 0;
};

}  // namespace henge
