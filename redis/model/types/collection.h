// A collection in memory: its members, and the pages that store them (docs/internals/design/0072-collections.md).
//
// A pure value, owned by its TypedKey. Page 0 is the key's head. Each further page is a record in the form of a head,
// and joins as one. But the type, the expiry and the clear stamp are only in the head, and stamps ascend over all
// pages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "redis/model/types/shown_members.h"
#include "redis/model/types/typed_record.h"

namespace henge {

// No further member goes into a record with so many, or with so many bytes.
inline constexpr size_t kHeadMembersMax = 64;
inline constexpr size_t kPageMembersMax = 32;
inline constexpr size_t kPageFullBytes = 4096;

// The type of the members that a collection with this head shows. The head has its fields.
inline KeyType IndexTypeOf(const Head& head) {
  return head.type() == KeyType::kNone ? head.created.second : head.type();
}

class Collection {
 public:
  // `head` outlives it, and keeps no fields: they are elements here.
  explicit Collection(TypedRecord* head);

  const MemberIndex& members() const { return life_.shown.index(); }
  // In memory: of the members, and of all.
  size_t member_bytes() const { return life_.shown.bytes(); }
  size_t bytes() const;
  // As those of ShownMembers. They change no record. A write of a hidden field creates it anew.
  const MemberIndex* hidden() const { return life_.shown.hidden(); }
  void HideExpired(int64_t by_ms) { life_.shown.HideExpired(by_ms); }
  void ShowExpired(int64_t by_ms) { life_.shown.ShowExpired(by_ms); }

  // ---- Writes. All but Clear need a complete collection.
  // There is no member.
  void SetType(KeyType type);
  void Set(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value);
  void Add(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction = {});
  // Of a field that a hash has. It is a write of the field: an increment by 0 of a counter, or else its value again.
  void SetExpiry(const HeadWrite& write, std::string_view name, int64_t expires_at_ms);
  // The same as Head::Renew does it. Nobody may remove an expired field while such a renewal can be on its way.
  void Renew(const HeadWrite& write, std::string_view name, int64_t expires_at_ms);
  // Of a string. With `only_sets_bits` it joins with concurrent writes of that kind on the same bytes.
  void SetPiece(const HeadWrite& write, std::string_view name, std::string_view bytes, bool only_sets_bits);
  void Remove(const HeadWrite& write, std::string_view name);
  // The head's clear stamp was raised above all members. This changes no further page (T12).
  void Clear(const HeadWrite& write);

  // Writes can be undone until Keep, and replaced elements stay valid for as long. The caller restores the HeadCore.
  size_t steps() const { return journal_.size(); }
  void UndoTo(size_t steps);
  void Keep();

  // ---- Changes that have yet to be replicated.
  size_t head_bytes() const { return pages_[0].bytes; }
  size_t changed_pages() const { return changed_.size(); }
  size_t changed_page_bytes() const { return changed_bytes_; }
  void Rewrite(PageNumber number);
  // Gives `take` the head and each changed page, with their elements.
  using Taker = absl::FunctionRef<void(PageNumber, TypedRecord&, std::span<const Element::Ptr>)>;
  void TakeChanges(Taker take);

  // ---- In a cache, whose pages have no stamps, and never merge.
  // From now on a member that moves leaves no copy behind.
  void KeepSingleCopies() { keeps_single_copies_ = true; }
  // The pages from this number on have no members.
  PageNumber live_pages() const { return life_.pages; }
  std::span<const Element::Ptr> ElementsOf(PageNumber number) const { return pages_[number].elements; }
  size_t BytesOf(PageNumber number) const { return pages_[number].bytes; }
  // Whether the members of page 0 may have changed since TakeChanges.
  bool has_changed_head() const { return has_changed_head_; }
  struct PlainMember {
    std::string_view name;
    std::string_view value;
    uint64_t place = 0;
    int64_t expires_at_ms = 0;
  };
  // Fills an empty page. That is no change, and can't be undone.
  void Restore(const HeadWrite& write, PageNumber number, std::span<const PlainMember> plain);

  // ---- Loads.
  bool complete() const { return unread_.empty(); }
  const absl::btree_set<PageNumber>& unread() const { return unread_; }
  // Around a join of the head: it has its fields in between. Afterwards all pages are unread.
  void LendFields();
  void TakeFields();
  // In the place of that, after a join without a new clear or type, if the caller has heard of all writes of the pages.
  // The pages that were read stay so (S25).
  void TakeFieldsInPlace();
  // The store has exactly the page that was minted last.
  void NoteStored(PageNumber number) { blind_.erase(number); }
  // Somebody else writes this version of a page. If that is news, the page is unread.
  bool NoteWrite(PageNumber number, const VersionVector& vv);
  // Counts such news. A page that was read at `read_at` stays unread if there was any for it since.
  uint64_t news() const { return news_; }
  // `number` is from 1 to the count in the head. Returns whether the result is in no record yet.
  absl::StatusOr<bool> Absorb(PageNumber number, const Object& record, uint64_t read_at);

  // ---- Upkeep of a complete collection.
  bool NeedsSweep() const { return life_.pages < pages_.size() || !unswept_.empty(); }
  // Changes up to `count` pages whose records have hidden members. Returns how many.
  size_t Sweep(size_t count);
  // The same for those in which a clear has hidden the subtotals of other writers. Ends the time for undoing.
  size_t SweepSubtotals(size_t count);
  bool IsEmpty(PageNumber number) const { return pages_[number].elements.empty(); }
  // Whether this page is empty, and has no change that waits.
  bool IsSpare(PageNumber number) const;
  // The last page is spare, and no member of it can still turn up (T15).
  void ReleaseLastPage();
  bool HasCrowdedPages() const { return !crowded_.empty(); }
  // Up to `count` pages that were written since they have many writers.
  std::vector<PageNumber> TakeCrowdedPages(size_t count);
  // As Head::Fold.
  void Fold(PageNumber number, Era era);
  // Null if the page is not in memory. `number` is from 1.
  TypedRecord* FindPage(PageNumber number) { return number < pages_.size() ? pages_[number].record.get() : nullptr; }
  const Head& HeadOf(PageNumber number) const { return number == 0 ? head_.head : pages_[number].record->head; }

 private:
  struct Page {
    std::unique_ptr<TypedRecord> record;  // null for the head
    std::vector<Element::Ptr> elements = {};
    uint64_t news = 0;  // the last one for it
    uint32_t bytes = 0;
    bool changed = false;
    bool early = false;  // it has members of another type, from a batch whose head has yet to arrive
  };
  // What a clear replaces.
  struct Life {
    ShownMembers shown;
    PageNumber pages = 0;  // from this one on, all elements are hidden
    absl::btree_set<PageNumber> roomy = {};
    absl::btree_set<PageNumber> empty = {};  // without the head
  };
  // The steps of the journal. A type is the one before SetType.
  struct Written {
    Element::Ptr old;
    const Element* fresh = nullptr;
    std::vector<SubtotalReset> resets;  // of the page before
    bool changed = false;
  };
  struct Grown {
    std::vector<Element::Ptr> hidden;
    bool created = false;
    bool early = false;
    bool unswept = false;
    std::vector<SubtotalReset> resets = {};  // of the page before
  };
  using Step = std::variant<Written, Grown, std::unique_ptr<Life>, KeyType>;

  TypedRecord& RecordOf(PageNumber number) { return number == 0 ? head_ : *pages_[number].record; }
  // `finish` completes the new part.
  using Finisher = absl::FunctionRef<void(CellPart&)>;
  void SetPart(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value, Finisher finish);
  void AddPart(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction,
               std::optional<int64_t> expires_at_ms);
  void RemoveIfHidden(const HeadWrite& write, std::string_view name);
  // Lets `change` work on the cell of `name` in that page, where `old` is its element or null.
  void Write(PageNumber number, std::string_view name, const Element* old,
             absl::FunctionRef<void(Head&, Cell*)> change);
  Element::Ptr Exchange(PageNumber number, const Element* old, Element::Ptr fresh);
  void Show(const Element* old, const Element* fresh);
  // All elements of a page at once, without the index.
  std::vector<Element::Ptr> ExchangeAll(PageNumber number, std::vector<Element::Ptr> elements);
  void Count(Page& page, const Element& element, int sign);
  void NoteFreeSpace(PageNumber number);
  PageNumber PageFor(size_t bytes);
  // Takes the next page into this life, without its hidden members.
  Grown Grow();
  // The same for all pages up to this one, for good.
  void GrowTo(PageNumber last);
  void NoteResets(PageNumber number, std::span<const Element::Ptr> hidden);
  void Undo(Written& step);
  void Undo(Grown& step);
  bool MustMove(const Element& old, size_t value_bytes) const;
  void DropReplacedSubtotals(std::string_view name);
  // Makes room for all pages that the head counts. The new ones are unread.
  void CountPages();
  // Between elements, and the fields of the page's own head.
  // With `shown`, members that lie in no other page stay in the index, and go there. Pack() then keeps those whose
  // cells are the same (S25).
  void Unpack(PageNumber number, std::vector<Element::Ptr>* shown = nullptr);
  void Pack(PageNumber number, std::vector<Element::Ptr> shown = {});
  // Puts the equal ones of `shown` in the place of `elements`, and takes the others out of the index. Both are in the
  // order of their names. Returns which elements it has replaced.
  std::vector<bool> KeepEqual(std::vector<Element::Ptr> shown, std::vector<Element::Ptr>* elements);
  // Returns whether the head has changed.
  bool NoteFilled();

  TypedRecord& head_;
  std::vector<Page> pages_;
  Life life_;
  HeadWrite cleared_by_;  // has hidden the elements beyond this life
  size_t element_bytes_ = 0;
  std::vector<Step> journal_;
  std::vector<Element::Ptr> outdated_;  // joins
  std::vector<PageNumber> changed_;     // without the head
  size_t changed_bytes_ = 0;
  bool has_changed_head_ = false;
  bool keeps_single_copies_ = false;
  uint64_t news_ = 0;
  absl::btree_set<PageNumber> unread_;
  absl::btree_set<PageNumber> unswept_;  // have lost their hidden members only in memory
  absl::btree_set<PageNumber> crowded_;
  // Were begun without a read, so the store may have a version that a repair has brought before its head.
  absl::btree_set<PageNumber> blind_;
};

}  // namespace henge
