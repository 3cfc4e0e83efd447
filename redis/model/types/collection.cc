// The writes of a Collection, and how they are undone.
#include "redis/model/types/collection.h"

#include <algorithm>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

// A growing value longer than kLongValueBytes moves to a page of its own if its record would exceed kGrownPageBytesMax.
constexpr size_t kLongValueBytes = 1024;
constexpr size_t kGrownPageBytesMax = size_t{64} << 10;
constexpr size_t kJournalStepsKept = 4;

// Returns the timestamp of the member's last unconditional write (no increment, and no ZADD GT, LT or NX), or 0 if
// there is none. `member` may be null.
uint64_t LastPlainWriteOf(const Element* member) {
  Cell cell;
  if (member != nullptr) member->Unpack(&cell);
  uint64_t stamp = 0;
  for (const CellPart& part : cell.parts) {
    if (!part.adds()) stamp = std::max(stamp, part.is_bound() ? part.since : part.stamp);
  }
  return stamp;
}

bool IsPlainValue(const Element& element) {
  Cell cell;
  element.Unpack(&cell);
  return cell.parts.size() == 1 && cell.parts[0].kind == PartKind::kValue;
}

}  // namespace

Collection::Collection(TypedRecord* head) : head_(*head), pages_(1) { Grow(); }

size_t Collection::bytes() const {
  return sizeof(*this) + std::max(element_bytes_, member_bytes()) +
         pages_.size() * (sizeof(Page) + sizeof(TypedRecord));
}

void Collection::SetType(KeyType type) {
  if (type == members().type()) return;
  journal_.emplace_back(members().type());
  life_.shown = ShownMembers(type);
}

bool Collection::MustMove(const Element& old, size_t value_bytes) const {
  const Page& page = pages_[old.page()];
  return value_bytes > std::max(kLongValueBytes, old.value().size()) && (old.page() == 0 || page.elements.size() > 1) &&
         page.bytes + value_bytes - old.value().size() > kGrownPageBytesMax;
}

void Collection::Set(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value) {
  RemoveIfHidden(write, name);
  const bool is_bound = kind == PartKind::kHighest || kind == PartKind::kLowest;
  const uint64_t since = is_bound ? LastPlainWriteOf(members().Find(name)) : 0;
  SetPart(write, name, kind, value, [since](CellPart& part) { part.since = since; });
}

void Collection::Add(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction) {
  RemoveIfHidden(write, name);
  AddPart(write, name, delta, fraction, std::nullopt);
}

void Collection::RemoveIfHidden(const HeadWrite& write, std::string_view name) {
  if (hidden() != nullptr && hidden()->Find(name) != nullptr) Remove(write, name);
}

void Collection::Renew(const HeadWrite& write, std::string_view name, int64_t expires_at_ms) {
  if (life_.shown.CopiesOf(name).size() > 1) DropReplacedSubtotals(name);
  for (const Element* const copy : life_.shown.CopiesOf(name)) {
    Write(copy->page(), name, copy, [&](Head& page, Cell* cell) {
      head_.head.NextStamp(write);
      page.Renew(write, expires_at_ms, cell);
      head_.head.newest = std::max(head_.head.newest, page.newest);
    });
  }
}

void Collection::SetExpiry(const HeadWrite& write, std::string_view name, int64_t expires_at_ms) {
  const Element& field = *members().Find(name);
  const auto finish = [expires_at_ms](CellPart& part) { part.expiry = {part.stamp, expires_at_ms}; };
  Cell cell;
  field.Unpack(&cell);
  if (cell.parts.back().adds()) return AddPart(write, name, 0, {}, expires_at_ms);
  SetPart(write, name, PartKind::kValue, field.value(), finish);
}

void Collection::SetPiece(const HeadWrite& write, std::string_view name, std::string_view bytes, bool only_sets_bits) {
  Cell old;
  if (const Element* const piece = members().Find(name); piece != nullptr) piece->Unpack(&old);
  const uint64_t since = old.empty() ? 0 : old.parts.back().since;
  SetPart(write, name, PartKind::kBits, bytes,
          [&](CellPart& part) { part.since = only_sets_bits ? since : part.stamp; });
}

// A piece of a string gets a page of its own even while it is short, because it will grow.
void Collection::SetPart(const HeadWrite& write, std::string_view name, PartKind kind, std::string_view value,
                         Finisher finish) {
  const ShownMembers::Copies copies = life_.shown.CopiesOf(name);
  const Element* const old = copies.empty() || MustMove(*copies.back(), value.size()) ? nullptr : copies.back();
  const bool may_share = copies.empty() && members().type() != KeyType::kString;
  const PageNumber number = old != nullptr ? old->page() : PageFor(may_share ? name.size() + value.size() : SIZE_MAX);
  const uint64_t place = !copies.empty() ? copies.back()->place() : head_.head.NewPlace(members().type());
  for (const Element* const copy : copies) {
    // A long value that moves to another page leaves its old copy behind. Otherwise a replica that receives only the
    // old page from a repair would lose the member.
    if (copy == old || (!keeps_single_copies_ && value.size() > kLongValueBytes && IsPlainValue(*copy))) continue;
    Write(copy->page(), name, copy, [&write](Head& page, Cell* cell) { page.Empty(write, cell); });
  }
  Write(number, name, old, [&](Head& page, Cell* cell) {
    page.Assign(write, kind, std::string(value), place, cell);
    finish(cell->parts.back());
    if (number != 0) head_.head.NotePaged(write, members().type(), cell->parts.back());
  });
}

void Collection::AddPart(const HeadWrite& write, std::string_view name, int64_t delta, std::string_view fraction,
                         std::optional<int64_t> expires_at_ms) {
  ShownMembers::Copies copies = life_.shown.CopiesOf(name);
  if (copies.size() > 1) {
    DropReplacedSubtotals(name);
    copies = life_.shown.CopiesOf(name);
  }
  const Element* const old = copies.empty() ? nullptr : copies.back();
  const PageNumber number = old != nullptr ? old->page() : PageFor(name.size());
  const uint64_t place = old != nullptr ? old->place() : head_.head.NewPlace(members().type());
  // A page knows nothing of the member's copies in other pages. So compute the member's creation time (CellPart::life)
  // from the merge of all copies.
  Cell joined;
  if (copies.size() > 1 && write.records_lives) members().Find(name)->Unpack(&joined);
  Write(number, name, old, [&](Head& page, Cell* cell) {
    page.AddTo(write, delta, place, cell, fraction);
    CellPart& part = cell->parts.back();
    if (!joined.empty()) part.life = joined.LifeToRecord();
    if (expires_at_ms.has_value()) part.expiry = {part.stamp, *expires_at_ms};
    if (number != 0) head_.head.NotePaged(write, members().type(), cell->parts.back());
  });
}

// Drops the member's increments that a value in another page has overwritten. The page that holds the increments knows
// nothing of that value, and would otherwise carry them over into later sums.
void Collection::DropReplacedSubtotals(std::string_view name) {
  Cell joined;
  members().Find(name)->Unpack(&joined);
  const size_t living = joined.FirstLiving();
  if (joined.FirstCounted() == 0 && living == 0) return;
  const CellPart& last = joined.parts[(living > 0 ? living : joined.FirstCounted()) - 1];
  for (const Element* const copy : life_.shown.CopiesOf(name)) {
    Write(copy->page(), name, copy, [&](Head& page, Cell* cell) {
      cell->RemoveParts([&](const CellPart& part) { return (part.adds() || living > 0) && part <= last; });
      cell->Compute(page.resets);
    });
  }
}

void Collection::Remove(const HeadWrite& write, std::string_view name) {
  for (const Element* const copy : life_.shown.CopiesOf(name)) {
    head_.head.NextStamp(write);
    Write(copy->page(), name, copy, [&write](Head& page, Cell* cell) { page.Empty(write, cell); });
  }
}

void Collection::Clear(const HeadWrite& write) {
  cleared_by_ = write;
  has_changed_head_ = true;
  if (life_.pages == 1 && pages_[0].elements.empty()) return;
  journal_.emplace_back(std::make_unique<Life>(std::exchange(life_, {.shown = ShownMembers(members().type())})));
  journal_.emplace_back(Grow());
}

// An undone write leaves the page's newest timestamp raised. That is harmless, because later writes to the page get
// greater timestamps anyway.
void Collection::Write(PageNumber number, std::string_view name, const Element* old,
                       absl::FunctionRef<void(Head&, Cell*)> change) {
  Head& page = RecordOf(number).head;
  Written step{.old = nullptr, .resets = page.resets, .changed = number == 0 || pages_[number].changed};
  Cell cell;
  if (old != nullptr) old->Unpack(&cell);
  page.newest = std::max(page.newest, head_.head.newest);
  change(page, &cell);
  Element::Ptr fresh = cell.empty() ? nullptr : Element::Make(members().type(), name, cell, number);
  step.fresh = fresh.get();
  Rewrite(number);
  step.old = Exchange(number, old, std::move(fresh));
  journal_.emplace_back(std::move(step));
}

void Collection::Rewrite(PageNumber number) {
  if (number == 0) has_changed_head_ = true;
  if (number == 0 || std::exchange(pages_[number].changed, true)) return;
  changed_.push_back(number);
  changed_bytes_ += pages_[number].bytes;
}

Element::Ptr Collection::Exchange(PageNumber number, const Element* old, Element::Ptr fresh) {
  Page& page = pages_[number];
  Show(old, fresh.get());
  if (fresh != nullptr) Count(page, *fresh, +1);
  Element::Ptr taken;
  if (old == nullptr) {
    page.elements.push_back(std::move(fresh));
  } else {
    Count(page, *old, -1);
    const auto at = std::ranges::find(page.elements, old, &Element::Ptr::get);
    HENGE_CHECK(at != page.elements.end());
    taken = std::exchange(*at, std::move(fresh));
    if (*at == nullptr) page.elements.erase(at);
  }
  NoteFreeSpace(number);
  return taken;
}

void Collection::Show(const Element* old, const Element* fresh) {
  const auto resets_of = [this](PageNumber number) { return std::span(HeadOf(number).resets); };
  if (Element::Ptr join = life_.shown.Exchange(old, fresh, resets_of)) outdated_.push_back(std::move(join));
}

std::vector<Element::Ptr> Collection::ExchangeAll(PageNumber number, std::vector<Element::Ptr> elements) {
  Page& page = pages_[number];
  for (const Element::Ptr& element : elements) Count(page, *element, +1);
  for (const Element::Ptr& element : page.elements) Count(page, *element, -1);
  return std::exchange(page.elements, std::move(elements));
}

void Collection::Count(Page& page, const Element& element, int sign) {
  const auto factor = static_cast<size_t>(sign);  // A sign of -1 wraps around, so the additions below subtract.
  page.bytes += static_cast<uint32_t>(factor * element.bytes());
  element_bytes_ += factor * MemoryOf(element);
  if (page.changed) changed_bytes_ += factor * element.bytes();
}

void Collection::NoteFreeSpace(PageNumber number) {
  const auto note = [this, number](absl::btree_set<PageNumber>& set, bool is_in) {
    if (is_in && number < life_.pages) {
      set.insert(number);
    } else {
      set.erase(number);
    }
  };
  const Page& page = pages_[number];
  const size_t members_max = number == 0 ? kHeadMembersMax : kPageMembersMax;
  note(life_.roomy, page.elements.size() < members_max && page.bytes < kPageFullBytes && !page.early);
  note(life_.empty, number != 0 && page.elements.empty());
}

// Returns the first page with room, so that a queue reuses the same records and the last pages become empty (T36). A
// large member gets a page of its own, so that changes of other members don't rewrite it.
PageNumber Collection::PageFor(size_t bytes) {
  const absl::btree_set<PageNumber>& fitting = bytes < kPageFullBytes ? life_.roomy : life_.empty;
  if (fitting.empty()) journal_.emplace_back(Grow());
  return *fitting.begin();
}

Collection::Grown Collection::Grow() {
  const PageNumber number = life_.pages++;
  const bool created = number == pages_.size();
  if (created) {
    pages_.push_back({std::make_unique<TypedRecord>()});
    blind_.insert(number);
    head_.head.pages = number;
  }
  Grown step{ExchangeAll(number, {}), created, std::exchange(pages_[number].early, false), unswept_.contains(number)};
  if (number != 0 && !step.hidden.empty()) unswept_.insert(number);
  step.resets = HeadOf(number).resets;
  NoteResets(number, step.hidden);
  NoteFreeSpace(number);
  return step;
}

void Collection::GrowTo(PageNumber last) {
  while (life_.pages <= last) Grow();
}

// Records the current subtotal (one writer's sum of increments) of each deleted counter in `hidden`. The delete's
// timestamp alone is not enough: if that writer adds again, its whole subtotal gets a newer timestamp and would come
// back (T12).
void Collection::NoteResets(PageNumber number, std::span<const Element::Ptr> hidden) {
  Cell cell;
  for (const Element::Ptr& element : hidden) {
    if (element->type() != KeyType::kHash && element->type() != KeyType::kSortedSet) continue;
    element->Unpack(&cell);
    RecordOf(number).head.Empty(cleared_by_, &cell);
  }
}

void Collection::UndoTo(size_t steps) {
  for (; journal_.size() > steps; journal_.pop_back()) {
    Step& step = journal_.back();
    if (auto* written = std::get_if<Written>(&step)) Undo(*written);
    if (auto* grown = std::get_if<Grown>(&step)) Undo(*grown);
    if (auto* life = std::get_if<std::unique_ptr<Life>>(&step)) life_ = std::move(**life);
    if (auto* type = std::get_if<KeyType>(&step)) life_.shown = ShownMembers(*type);
  }
}

void Collection::Undo(Written& step) {
  const PageNumber number = step.fresh != nullptr ? step.fresh->page() : step.old->page();
  RecordOf(number).head.resets = std::move(step.resets);
  Exchange(number, step.fresh, std::move(step.old));
  if (step.changed) return;
  pages_[number].changed = false;
  changed_bytes_ -= pages_[number].bytes;
  HENGE_CHECK(!changed_.empty());
  changed_.pop_back();
}

void Collection::Undo(Grown& step) {
  const PageNumber number = --life_.pages;
  NoteFreeSpace(number);
  ExchangeAll(number, std::move(step.hidden));
  RecordOf(number).head.resets = std::move(step.resets);
  pages_[number].early = step.early;
  if (!step.unswept) unswept_.erase(number);
  if (!step.created) return;
  pages_.pop_back();
  unread_.erase(number);
}

void Collection::Keep() {
  journal_.clear();
  if (journal_.capacity() > kJournalStepsKept) journal_.shrink_to_fit();
  outdated_.clear();
  NoteFilled();
}

bool Collection::NoteFilled() {
  if (!complete()) return false;
  Head& head = head_.head;
  const bool filled = members().size() + (hidden() == nullptr ? 0 : hidden()->size()) > pages_[0].elements.size();
  if (head.PagedType() == (filled ? members().type() : KeyType::kNone)) return false;
  head.filled = {filled ? head.newest : 0, filled ? members().type() : KeyType::kNone};
  return true;
}

}  // namespace henge
