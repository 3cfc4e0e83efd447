// The methods of Collection that load its records, hand out the changed records, and rid records of deleted members and
// old writers.
#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "redis/model/types/collection.h"

namespace henge {

void Collection::TakeChanges(Taker take) {
  const MemberIndex& index = members().empty() && hidden() != nullptr ? *hidden() : members();
  const bool all_expire = complete() && !index.empty() && index.expiring() == index.size();
  head_.fields_end_ms = all_expire ? index.ExpiringAt(index.size() - 1).expires_at_ms() : 0;
  take(0, head_, pages_[0].elements);
  for (const PageNumber number : std::exchange(changed_, {})) {
    Page& page = pages_[number];
    page.changed = false;
    unswept_.erase(number);
    if (page.record->head.IsCrowded()) crowded_.insert(number);
    take(number, *page.record, page.elements);
  }
  changed_bytes_ = 0;
  has_changed_head_ = false;
}

void Collection::Restore(const HeadWrite& write, PageNumber number, std::span<const PlainMember> plain) {
  GrowTo(number);
  Cell cell;
  head_.head.Assign(write, PartKind::kValue, "", /*place=*/0, &cell);
  CellPart& part = cell.parts.back();
  std::vector<Element::Ptr> elements;
  elements.reserve(plain.size());
  for (const PlainMember& member : plain) {
    part.bytes = member.value;
    part.place = member.place;
    part.expiry = {member.expires_at_ms == 0 ? 0 : part.stamp, member.expires_at_ms};
    head_.head.places = std::max(head_.head.places, member.place);
    Show(nullptr, elements.emplace_back(Element::Make(members().type(), member.name, cell, number)).get());
  }
  ExchangeAll(number, std::move(elements));
  NoteFreeSpace(number);
  Keep();
}

void Collection::Unpack(PageNumber number, std::vector<Element::Ptr>* shown) {
  Head& page = RecordOf(number).head;
  for (Element::Ptr& element : ExchangeAll(number, {})) {
    Cell& cell = page.fields[FieldName(element->type(), element->name())];
    element->Unpack(&cell);
    cell.Compute(page.resets);
    const ShownMembers::Copies copies = life_.shown.CopiesOf(element->name());
    if (std::ranges::count(copies, element.get()) == 0) continue;
    if (shown != nullptr && copies.size() == 1) {
      shown->push_back(std::move(element));
    } else {
      Show(element.get(), nullptr);
    }
  }
  if (shown != nullptr) std::ranges::sort(*shown, {}, &Element::name);
}

std::vector<bool> Collection::KeepEqual(std::vector<Element::Ptr> shown, std::vector<Element::Ptr>* elements) {
  std::vector<bool> kept(elements->size());
  auto old = shown.begin();
  for (size_t i = 0; i < elements->size(); ++i) {
    Element::Ptr& element = (*elements)[i];
    if (element->type() != members().type()) continue;
    while (old != shown.end() && (*old)->name() < element->name()) ++old;
    kept[i] = old != shown.end() && (*old)->IsEqualTo(*element);
    if (kept[i]) element = std::move(*old++);
  }
  for (const Element::Ptr& outdated : shown) {
    if (outdated != nullptr) Show(outdated.get(), nullptr);
  }
  return kept;
}

void Collection::Pack(PageNumber number, std::vector<Element::Ptr> shown) {
  Head& head = head_.head;
  Head& page = RecordOf(number).head;
  std::vector<Element::Ptr> elements;
  elements.reserve(page.fields.size());
  for (auto& [field, cell] : page.fields) {
    const KeyType type = TypeOfField(field);
    // Repairs go record by record, so a page may arrive before the key's main record (the head). Keep data of another
    // type if the head doesn't know of its write yet, because the key may be about to get that type.
    const auto is_hidden = [&](const CellPart& part) {
      return type == members().type() ? part.stamp <= head.cleared : head.HasSeen(part);
    };
    if (cell.RemoveParts(is_hidden)) {
      cell.Compute(page.resets);
      if (number != 0) unswept_.insert(number);
    }
    if (cell.empty()) continue;
    head.newest = std::max(head.newest, cell.parts.back().stamp);
    elements.push_back(Element::Make(type, MemberOfField(field), cell, number));
  }
  page.fields.clear();
  if (!elements.empty()) GrowTo(number);
  pages_[number].early = false;
  const std::vector<bool> kept = KeepEqual(std::move(shown), &elements);
  for (size_t i = 0; i < elements.size(); ++i) {
    if (elements[i]->type() != members().type()) {
      pages_[number].early = true;
    } else if (!kept[i]) {
      Show(nullptr, elements[i].get());
    }
  }
  ExchangeAll(number, std::move(elements));
  NoteFreeSpace(number);
  outdated_.clear();
}

// GrowTo makes every page record the state of its deleted counters (SubtotalReset). That must precede the merge, which
// may replace those counters by later versions.
void Collection::LendFields() {
  GrowTo(static_cast<PageNumber>(pages_.size() - 1));
  Unpack(0);
}

void Collection::CountPages() {
  Head& head = head_.head;
  ++news_;
  while (pages_.size() <= head.pages) {
    unread_.insert(unread_.end(), static_cast<PageNumber>(pages_.size()));
    pages_.push_back({.record = std::make_unique<TypedRecord>(), .news = news_});
  }
  head.pages = static_cast<PageNumber>(pages_.size() - 1);
}

// All pages must be read again. The merged main record may have deleted members, or the store may now hold another
// version of a page that was created in memory without a read.
void Collection::TakeFields() {
  const Head& head = head_.head;
  CountPages();
  life_ = {.shown = ShownMembers(IndexTypeOf(head)), .pages = head.pages + 1};
  for (PageNumber number = 1; number <= head.pages; ++number) unread_.insert(number);
  Pack(0);
}

void Collection::TakeFieldsInPlace() {
  for (const PageNumber number : std::exchange(blind_, {})) {
    if (number >= pages_.size()) continue;
    pages_[number].news = ++news_;
    unread_.insert(number);
  }
  CountPages();
  life_.pages = head_.head.pages + 1;
  Pack(0);
}

bool Collection::NoteWrite(PageNumber number, const VersionVector& vv) {
  if (number >= pages_.size()) return !vv.empty();
  if (pages_[number].record->vv.Covers(vv)) return false;
  pages_[number].news = ++news_;
  unread_.insert(number);
  return true;
}

absl::StatusOr<bool> Collection::Absorb(PageNumber number, const Object& record, uint64_t read_at) {
  HENGE_CHECK(number < pages_.size());
  TypedRecord& page = RecordOf(number);
  if (page.vv.Covers(record.vv()) && !unread_.contains(number)) return false;
  const bool joins = page.Joins(record);
  unread_.insert(number);
  GrowTo(number);
  std::vector<Element::Ptr> shown;
  Unpack(number, &shown);
  const absl::Status absorbed = page.Absorb(record, /*now_ms=*/0);
  Pack(number, std::move(shown));
  HENGE_RETURN_IF_ERROR(absorbed);
  if (pages_[number].news <= read_at) unread_.erase(number);
  return NoteFilled() || joins;
}

size_t Collection::Sweep(size_t count) {
  while (life_.pages < pages_.size() && unswept_.size() < count) Grow();
  size_t swept = 0;
  for (; swept < count && !unswept_.empty(); ++swept) Rewrite(unswept_.extract(unswept_.begin()).value());
  return swept;
}

size_t Collection::SweepSubtotals(size_t count) {
  Keep();
  GrowTo(head_.head.pages);
  size_t swept = 0;
  for (auto at = unswept_.begin(); at != unswept_.end() && swept < count; ++at) {
    if (!IsEmpty(*at) || pages_[*at].changed || HeadOf(*at).resets.empty()) continue;
    Rewrite(*at);
    ++swept;
  }
  return swept;
}

bool Collection::IsSpare(PageNumber number) const {
  return number != 0 && IsEmpty(number) && !pages_[number].changed && !unswept_.contains(number);
}

void Collection::ReleaseLastPage() {
  HENGE_CHECK(pages_.size() > 1);
  const PageNumber number = head_.head.pages--;
  life_.pages = std::min(life_.pages, number);
  NoteFreeSpace(number);
  crowded_.erase(number);
  pages_.pop_back();
  if (pages_.size() * 4 < pages_.capacity()) pages_.shrink_to_fit();
}

std::vector<PageNumber> Collection::TakeCrowdedPages(size_t count) {
  std::vector<PageNumber> numbers;
  while (numbers.size() < count && !crowded_.empty()) numbers.push_back(crowded_.extract(crowded_.begin()).value());
  return numbers;
}

void Collection::Fold(PageNumber number, Era era) {
  std::vector<std::string> scattered;
  for (const Element::Ptr& element : pages_[number].elements) {
    if (life_.shown.CopiesOf(element->name()).size() > 1) scattered.emplace_back(element->name());
  }
  for (const std::string& name : scattered) DropReplacedSubtotals(name);
  Unpack(number);
  RecordOf(number).head.Fold(era);
  Pack(number);
  Rewrite(number);
  Keep();
}

}  // namespace henge
