// A collection in memory: its members, and the pages that store them (docs/internals/design/0072-collections.md).
//
// Owned by its TypedKey; does no I/O. Page 0 is the head, the key's main record. Each further page is a record of the
// same format, and is merged in the same way. Only the head holds the type, the expiry and the clear stamp (the
// timestamp of the last delete of the whole key). Each write gets a greater timestamp than all earlier writes to any
// page.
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

// The key's main record (the head) or a further page takes no new member once it has this many members, or
// kPageFullBytes bytes.
inline constexpr size_t kHeadMembersMax = 64;
inline constexpr size_t kPageMembersMax = 32;
inline constexpr size_t kPageFullBytes = 4096;

// Returns the type of the visible members of a collection whose main record is `head`. `head.fields` must be filled.
inline KeyType IndexTypeOf(const Head& head) {
  return head.type() == KeyType::kNone ? head.created.second : head.type();
}

class Collection {
 public:
  // `head` must outlive the collection. Its `fields` stay empty, because the collection holds them as elements.
  explicit Collection(TypedRecord* head);

  const MemberIndex& members() const { return life_.shown.index(); }
  // Return the memory that the members take, and that the whole collection takes.
  size_t member_bytes() const { return life_.shown.bytes(); }
  size_t bytes() const;
  // These three forward to ShownMembers, and change no record. A hidden field is a hash field that has expired but is
  // still stored. A write to such a field creates the field again.
  const MemberIndex* hidden() const { return life_.shown.hidden(); }
  void HideExpired(int64_t by_ms) { life_.shown.HideExpired(by_ms); }
  void ShowExpired(int64_t by_ms) { life_.shown.ShowExpired(by_ms); }

  // ---- Writes. All but Clear require that every page has been read (see complete()).
  //
  // Sets the type of the members. The collection must have none.
  void SetType(KeyType type);
  void Set(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value);
  void Add(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction = {});
  // Sets the expiry of an existing field of a hash. This writes the field again: a counter gets an increment of 0, and
  // any other field gets its own value.
  void SetExpiry(const HeadWrite& write, std::string_view name, int64_t expires_at_ms);
  // Sets a field's expiry without writing a value, like Head::Renew. While such a change may still be on its way from
  // another site, expired fields must be hidden rather than removed.
  void Renew(const HeadWrite& write, std::string_view name, int64_t expires_at_ms);
  // Writes one piece of a long string. With `only_sets_bits`, the write merges by bitwise OR with concurrent writes to
  // the piece that also only set bits.
  void SetPiece(const HeadWrite& write, std::string_view name, std::string_view bytes, bool only_sets_bits);
  void Remove(const HeadWrite& write, std::string_view name);
  // Hides all members, for a delete of the whole key. The caller has stored the delete's timestamp in the key's main
  // record. That timestamp invalidates all older members, so no other page has to be written (T12).
  void Clear(const HeadWrite& write);

  // UndoTo undoes the writes made since steps() returned `steps`; the caller must restore the HeadCore itself. Keep
  // discards the undo journal, which makes all writes permanent. Replaced elements stay valid until Keep is called.
  size_t steps() const { return journal_.size(); }
  void UndoTo(size_t steps);
  void Keep();

  // ---- Changes that have yet to be replicated.
  size_t head_bytes() const { return pages_[0].bytes; }
  size_t changed_pages() const { return changed_.size(); }
  size_t changed_page_bytes() const { return changed_bytes_; }
  // Marks the page as changed, so that TakeChanges includes it.
  void Rewrite(PageNumber number);
  // TakeChanges passes the key's main record and each changed page, with their elements, to `take`, and marks them
  // unchanged.
  using Taker = absl::FunctionRef<void(PageNumber, TypedRecord&, std::span<const Element::Ptr>)>;
  void TakeChanges(Taker take);

  // ---- Methods for caches, whose pages have no write timestamps and are never merged.
  //
  // Makes a member that moves to another page leave no copy behind.
  void KeepSingleCopies() { keeps_single_copies_ = true; }
  // Returns the number of pages in use. The pages from this number on have no members.
  PageNumber live_pages() const { return life_.pages; }
  std::span<const Element::Ptr> ElementsOf(PageNumber number) const { return pages_[number].elements; }
  size_t BytesOf(PageNumber number) const { return pages_[number].bytes; }
  // Returns whether the members of page 0 may have changed since the last TakeChanges.
  bool has_changed_head() const { return has_changed_head_; }
  struct PlainMember {
    std::string_view name;
    std::string_view value;
    uint64_t place = 0;
    int64_t expires_at_ms = 0;
  };
  // Fills an empty page with `plain`. This does not count as a change, and can't be undone.
  void Restore(const HeadWrite& write, PageNumber number, std::span<const PlainMember> plain);

  // ---- Loading the pages from storage.
  bool complete() const { return unread_.empty(); }
  const absl::btree_set<PageNumber>& unread() const { return unread_; }
  // Call these two before and after merging another version into the key's main record (the head). LendFields moves the
  // members of page 0 into the head's `fields`. TakeFields moves them back, and marks all further pages unread.
  void LendFields();
  void TakeFields();
  // Like TakeFields, but pages that were read need not be read again (S25). The merge must have brought neither a new
  // delete of the key nor a new type, and the caller must have been notified of all writes to the pages.
  void TakeFieldsInPlace();
  // Notes that the store holds exactly the version of the page that this sequencer wrote last.
  void NoteStored(PageNumber number) { blind_.erase(number); }
  // Notes that another writer has made version `vv` of the page. If that version is new here, marks the page unread and
  // returns true.
  bool NoteWrite(PageNumber number, const VersionVector& vv);
  // Returns a counter that grows whenever new versions of pages are noted. Pass it to Absorb as `read_at`, taken before
  // the read. The page then stays unread if a new version was noted meanwhile.
  uint64_t news() const { return news_; }
  // Merges a stored record into the page `number`, which is from 1 to the key's page count. Returns whether the result
  // differs from every stored version, and so has to be written.
  absl::StatusOr<bool> Absorb(PageNumber number, const Object& record, uint64_t read_at);

  // ---- Maintenance of a collection whose pages have all been read.
  bool NeedsSweep() const { return life_.pages < pages_.size() || !unswept_.empty(); }
  // Marks up to `count` pages as changed whose stored records still hold deleted members, so that those records are
  // rewritten without them. Returns how many pages it marked.
  size_t Sweep(size_t count);
  // Like Sweep, but only for pages in which a delete of the whole key has removed counters that other writers had
  // incremented. Calls Keep first.
  size_t SweepSubtotals(size_t count);
  bool IsEmpty(PageNumber number) const { return pages_[number].elements.empty(); }
  // Returns whether the page is unused: it is not page 0, is empty, has no unwritten change, and has no deleted members
  // left in its stored record.
  bool IsSpare(PageNumber number) const;
  // Lowers the key's page count by one. IsSpare must hold for the last page, and no write of a member to that page may
  // still be in flight (T15).
  void ReleaseLastPage();
  bool HasCrowdedPages() const { return !crowded_.empty(); }
  // Returns and forgets up to `count` pages that had too many writers when they were last written.
  std::vector<PageNumber> TakeCrowdedPages(size_t count);
  // Compacts one page by combining the increments of the writers from before `era`, like Head::Fold.
  void Fold(PageNumber number, Era era);
  // Returns the page's record, or null if it is not in memory. `number` must be at least 1.
  TypedRecord* FindPage(PageNumber number) { return number < pages_.size() ? pages_[number].record.get() : nullptr; }
  const Head& HeadOf(PageNumber number) const { return number == 0 ? head_.head : pages_[number].record->head; }

 private:
  struct Page {
    std::unique_ptr<TypedRecord> record;  // Null in page 0, whose record is `head_`.
    std::vector<Element::Ptr> elements = {};
    uint64_t news = 0;  // The value of `news_` when a new version of this page was last noted.
    uint32_t bytes = 0;
    bool changed = false;
    // True if the page has members of another type than the key's. They arrived before the main record that changes the
    // key's type.
    bool early = false;
  };
  // The state that Clear replaces when the whole key is deleted.
  struct Life {
    ShownMembers shown;
    PageNumber pages = 0;                    // All elements of the pages from this number on are hidden.
    absl::btree_set<PageNumber> roomy = {};  // The pages with room for another member.
    absl::btree_set<PageNumber> empty = {};  // The empty pages, never including the head.
  };
  // The steps of the undo journal. A Life step holds the state before Clear, and a KeyType step the type before
  // SetType.
  struct Written {
    Element::Ptr old;
    const Element* fresh = nullptr;
    std::vector<SubtotalReset> resets;  // The page's Head::resets before this step.
    bool changed = false;
  };
  struct Grown {
    std::vector<Element::Ptr> hidden;
    bool created = false;
    bool early = false;
    bool unswept = false;
    std::vector<SubtotalReset> resets = {};  // The page's Head::resets before this step.
  };
  using Step = std::variant<Written, Grown, std::unique_ptr<Life>, KeyType>;

  TypedRecord& RecordOf(PageNumber number) { return number == 0 ? head_ : *pages_[number].record; }
  // A callback that fills in the remaining fields of the CellPart that SetPart has made.
  using Finisher = absl::FunctionRef<void(CellPart&)>;
  void SetPart(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value, Finisher finish);
  void AddPart(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction,
               std::optional<int64_t> expires_at_ms);
  void RemoveIfHidden(const HeadWrite& write, std::string_view name);
  // Applies `change` to the cell of `name` in the page `number`, and journals that. `old` is the member's element in
  // that page, or null.
  void Write(PageNumber number, std::string_view name, const Element* old,
             absl::FunctionRef<void(Head&, Cell*)> change);
  Element::Ptr Exchange(PageNumber number, const Element* old, Element::Ptr fresh);
  void Show(const Element* old, const Element* fresh);
  // Replaces all elements of a page, and returns the old ones. It doesn't update the index.
  std::vector<Element::Ptr> ExchangeAll(PageNumber number, std::vector<Element::Ptr> elements);
  void Count(Page& page, const Element& element, int sign);
  void NoteFreeSpace(PageNumber number);
  PageNumber PageFor(size_t bytes);
  // Takes the next page into use, creating it if needed. Removes any members that a delete of the whole key has left in
  // that page.
  Grown Grow();
  // Calls Grow for all pages up to `last`. This can't be undone.
  void GrowTo(PageNumber last);
  void NoteResets(PageNumber number, std::span<const Element::Ptr> hidden);
  void Undo(Written& step);
  void Undo(Grown& step);
  bool MustMove(const Element& old, size_t value_bytes) const;
  void DropReplacedSubtotals(std::string_view name);
  // Extends `pages_` to the page count in the key's main record. The added pages are marked unread.
  void CountPages();
  // Unpack turns a page's elements into the `fields` of its record, and Pack turns them back. If `shown` is given,
  // Unpack leaves each member without a copy in another page in the index, and moves its element to `shown`. Pack then
  // reuses each element of `shown` whose member has not changed, which saves updating the index (S25).
  void Unpack(PageNumber number, std::vector<Element::Ptr>* shown = nullptr);
  void Pack(PageNumber number, std::vector<Element::Ptr> shown = {});
  // Replaces each of `elements` by its equal in `shown`, if any, and takes the rest of `shown` out of the index. Both
  // must be sorted by name. Returns which elements were replaced.
  std::vector<bool> KeepEqual(std::vector<Element::Ptr> shown, std::vector<Element::Ptr>* elements);
  // Updates the head's `filled`, which says whether further pages have members. Returns whether the head changed.
  bool NoteFilled();

  TypedRecord& head_;
  std::vector<Page> pages_;
  Life life_;
  HeadWrite cleared_by_;  // The delete that invalidated the elements in the pages from `life_.pages` on.
  size_t element_bytes_ = 0;
  std::vector<Step> journal_;
  // Elements that were merged from a member's copies in several pages, and have since been replaced. They stay valid
  // until Keep is called.
  std::vector<Element::Ptr> outdated_;
  std::vector<PageNumber> changed_;  // The pages that the next TakeChanges passes on, not including the head.
  size_t changed_bytes_ = 0;
  bool has_changed_head_ = false;
  bool keeps_single_copies_ = false;
  uint64_t news_ = 0;
  absl::btree_set<PageNumber> unread_;
  // The pages whose deleted members are gone from memory, but are still in the stored record.
  absl::btree_set<PageNumber> unswept_;
  absl::btree_set<PageNumber> crowded_;
  // The pages that were created in memory without reading the store first. The store may already hold a version of such
  // a page, if a repair delivered the page before the key's main record.
  absl::btree_set<PageNumber> blind_;
};

}  // namespace henge
