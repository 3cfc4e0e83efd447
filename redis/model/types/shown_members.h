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
#include "redis/model/types/cell.h"
#include "redis/model/types/member_index.h"

namespace henge {

// What an element takes in memory, with its places in a page and in the index.
size_t MemoryOf(const Element& element);

class ShownMembers {
 public:
  explicit ShownMembers(KeyType type = KeyType::kNone) : index_(type) {}

  const MemberIndex& index() const { return index_; }
  size_t bytes() const { return bytes_; }

  // Fields that have expired here, and that another site may have renewed, wait outside the index (S28). A change of
  // such a field brings it back. Null if there is none.
  const MemberIndex* hidden() const { return hidden_.get(); }
  void HideExpired(int64_t by_ms);
  void ShowExpired(int64_t by_ms);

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

  const Element* FindHidden(std::string_view name) const { return hidden_ == nullptr ? nullptr : hidden_->Find(name); }
  void ShowAgain(const Element& field);

  MemberIndex index_;
  std::unique_ptr<MemberIndex> hidden_;
  std::map<std::string, Scattered, std::less<>> scattered_;
  size_t bytes_ = 0;
};

}  // namespace henge
