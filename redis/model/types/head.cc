#include "redis/model/types/head.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "core/base/check.h"
#include "core/model/versions/hlc.h"
#include "redis/model/types/decimal.h"

namespace henge {
namespace {

constexpr size_t kUnfoldedWritersMax = 8;
constexpr size_t kUnfoldedResetsMax = 128;

bool IsClosedRange(const SubtotalReset& reset) { return reset.since >= SubtotalReset::kClosed; }

// Merges adjacent closed ranges (see SubtotalReset::kClosed), and drops the other entries of `resets` that those ranges
// cover. A writer's ranges sort after its other entries.
void DropClosedResets(std::vector<SubtotalReset>* resets) {
  std::vector<SubtotalReset> ranges;
  for (const SubtotalReset& range : *resets) {
    if (!IsClosedRange(range)) continue;
    const bool touches = !ranges.empty() && ranges.back().writer == range.writer &&
                         range.since - SubtotalReset::kClosed <= ranges.back().total;
    if (!touches) ranges.push_back(range);
    ranges.back().total = std::max(ranges.back().total, range.total);
    ranges.back().stamp = std::max(ranges.back().stamp, range.stamp);
  }
  if (ranges.empty()) return;
  std::erase_if(*resets, [&ranges](const SubtotalReset& reset) {
    if (IsClosedRange(reset)) return true;
    const auto next = std::ranges::upper_bound(ranges, std::pair(reset.writer, reset.since + SubtotalReset::kClosed),
                                               {}, &SubtotalReset::subtotal);
    return next != ranges.begin() && next[-1].writer == reset.writer && reset.since < next[-1].total;
  });
  resets->insert(resets->end(), ranges.begin(), ranges.end());
  std::ranges::sort(*resets);
}

// Returns whether `part` supersedes `other`, which has the same timestamp and writer. A kSum part supersedes a part of
// any other kind, including kRenewal. Otherwise the part that compares greater is the later one.
bool IsLaterForm(const CellPart& part, const CellPart& other) {
  const bool is_sum = part.kind == PartKind::kSum;
  return is_sum == (other.kind == PartKind::kSum) ? other < part : is_sum;
}

template <class List, class Predicate>
void RemoveFromList(List& list, Predicate goes) {
  list.erase(std::remove_if(list.begin(), list.end(), goes), list.end());
}

constexpr auto kSeenWriter = &std::pair<CellWriter, uint64_t>::first;

}  // namespace

bool Head::Has(KeyType wanted) const {
  if (wanted == KeyType::kNone) return false;
  if (wanted == KeyType::kString && !string.empty()) return true;
  const auto first = fields.lower_bound(FieldName(wanted, ""));
  return PagedType() == wanted || (first != fields.end() && TypeOfField(first->first) == wanted);
}

KeyType Head::type() const {
  if (Has(created.second)) return created.second;
  return !string.empty() ? KeyType::kString : fields.empty() ? PagedType() : TypeOfField(fields.begin()->first);
}

std::vector<std::pair<std::string_view, std::string_view>> Head::FieldsInOrder() const {
  std::vector<const Fields::value_type*> sorted;
  sorted.reserve(fields.size());
  for (const Fields::value_type& field : fields) sorted.push_back(&field);
  std::ranges::stable_sort(sorted, {}, [](const auto* field) { return field->second.parts.back().place; });
  std::vector<std::pair<std::string_view, std::string_view>> list;
  list.reserve(sorted.size());
  for (const Fields::value_type* field : sorted) list.emplace_back(MemberOfField(field->first), field->second.text());
  return list;
}

uint64_t Head::NextStamp(const HeadWrite& write) {
  written = std::max(written, write.writer.era);
  return newest = PeekStamp(write.now_ms);
}

uint64_t Head::PeekStamp(int64_t now_ms) const { return std::max(newest + 1, StampAt(now_ms)); }

CellPart Head::NewPart(const HeadWrite& write, PartKind kind) {
  // A record restored from a backup may name eras (rounds of tombstone collection) that this partition has yet to
  // reach. The new part must not seem older than those (T20).
  const CellWriter writer{std::max(write.writer.era, settled.first), write.writer.id};
  NoteSeen(writer, NextStamp(write));
  return {.stamp = newest, .writer = writer, .kind = kind};
}

void Head::NoteSeen(const CellWriter& writer, uint64_t stamp) {
  auto* at = std::ranges::lower_bound(seen, writer, {}, kSeenWriter);
  if (at == seen.end() || at->first != writer) at = seen.insert(at, {writer, 0});
  at->second = std::max(at->second, stamp);
}

void Head::NoteReset(const SubtotalReset& reset) {
  auto at = std::ranges::lower_bound(resets, reset.subtotal(), {}, &SubtotalReset::subtotal);
  if (at == resets.end() || at->subtotal() != reset.subtotal()) at = resets.insert(at, reset);
  *at = std::max(*at, reset);
}

bool Head::HasSeen(const CellPart& part) const {
  if (part.stamp <= cleared || (part.writer.era < settled.first && part.stamp <= settled.second)) return true;
  const auto* const at = std::ranges::lower_bound(seen, part.writer, {}, kSeenWriter);
  return at != seen.end() && at->first == part.writer && at->second >= part.stamp;
}

void Head::Empty(const HeadWrite& write, Cell* cell) {
  for (const CellPart& part : cell->parts) {
    const bool may_go_on = part.kind == PartKind::kSubtotal && part.writer.id != write.writer.id;
    if (may_go_on) NoteReset({part.writer, part.since, part.stamp, part.total, part.bytes});
  }
  *cell = Cell();
}

void Head::Clear(const HeadWrite& write, uint64_t up_to) {
  Empty(write, &string);
  for (auto& [name, cell] : fields) Empty(write, &cell);
  fields.clear();
  seen.clear();
  cleared = up_to;
}

void Head::Create(const HeadWrite& write, KeyType new_type, int64_t expires_at) {
  // Invalidate all writes from before the old expiry time. Otherwise the new expiry would revive data that another node
  // wrote to the expired key.
  if (HasExpired(write.now_ms)) {
    cleared = std::max(cleared, StampAt(expiry.second));
    newest = std::max(newest, cleared);
    Tidy();
  }
  created = {NextStamp(write), new_type};
  expiry = {newest, expires_at};
  lapsed = false;
}

void Head::SetText(const HeadWrite& write, std::string text) {
  Delete(write);
  string.parts.emplace_back(NewPart(write, PartKind::kValue)).bytes = std::move(text);
}

void Head::Raise(const HeadWrite& write, PartKind kind, std::string text) {
  const bool goes_on = !string.empty() && string.parts.back().kind == kind;
  uint64_t since = goes_on ? string.parts.back().since : cleared;
  if (!write.records_lives) since = kind == PartKind::kBits ? std::max(cleared, since) : cleared;
  // The new text includes the bits or registers of all merged parts, so it takes the oldest creation time (`life`)
  // among them.
  uint64_t life = goes_on && write.records_lives ? string.parts.back().life : 0;
  for (const CellPart& part : string.parts) {
    if (part.CountsBeside(string.parts.back())) life = std::min(life, part.life);
  }
  Assign(write, kind, std::move(text), /*place=*/0, &string);
  string.parts.back().since = since;
  string.parts.back().life = life;
}

void Head::NoteNewString(uint64_t former) {
  if (string.empty()) return;
  CellPart& part = string.parts.back();
  if (!part.raises() || part.since > cleared) return;
  part.since = former;
  part.life = created.first;
}

void Head::Overwrite(const HeadWrite& write, std::string text) {
  Assign(write, PartKind::kBits, std::move(text), /*place=*/0, &string);
  string.parts.back().since = newest;
}

void Head::Assign(const HeadWrite& write, PartKind kind, std::string value, uint64_t place, Cell* cell) {
  Empty(write, cell);
  CellPart& part = cell->parts.emplace_back(NewPart(write, kind));
  part.place = place;
  part.bytes = std::move(value);
}

void Head::AddTo(const HeadWrite& write, int64_t delta, uint64_t place, Cell* cell, std::string_view fraction) {
  cell->DropFormerLives();
  CellPart part = NewPart(write, PartKind::kSubtotal);
  part.since = part.stamp;
  part.total = static_cast<uint64_t>(delta);
  part.place = place;
  const bool has_expiry = std::ranges::any_of(cell->parts, [](const CellPart& old) { return old.expiry.stamp != 0; });
  if (has_expiry) part.expiry = cell->Expiry();
  if (write.records_lives) part.life = cell->LifeToRecord();
  for (size_t i = cell->FirstCounted(); i < cell->parts.size(); ++i) {
    const CellPart& old = cell->parts[i];
    if (old.writer != part.writer || old.kind == PartKind::kRenewal || old.is_bound()) continue;
    part.since = old.since;
    part.total += old.total;
    part.bytes = old.bytes;
  }
  if (part.life == part.since) part.life = 0;  // `since` already gives the field's creation time.
  if (!fraction.empty()) part.bytes = (Decimal::Of(part.bytes) + Decimal::Of(fraction)).Text();
  cell->RemoveParts([&part](const CellPart& old) { return old.adds() && old.writer == part.writer; });
  cell->parts.push_back(std::move(part));
  cell->Compute(resets);
}

void Head::Add(const HeadWrite& write, int64_t delta, std::string_view fraction) {
  AddTo(write, delta, /*place=*/0, &string, fraction);
}

// A field with a value gets the new expiry within that value's part, and a merge takes the more recently set expiry. A
// counter gets a separate kRenewal part, because the next increment would overwrite an expiry that was stored with the
// increments.
void Head::Renew(const HeadWrite& write, int64_t expires_at, Cell* cell) {
  cell->DropFormerLives();
  if (const size_t first = cell->FirstCounted(); first > 0) {
    cell->parts[first - 1].expiry = {NextStamp(write), expires_at};
  } else {
    CellPart renewal = NewPart(write, PartKind::kRenewal);
    HENGE_CHECK(!cell->empty());
    renewal.since = std::ranges::max_element(cell->parts, {}, &CellPart::begun)->begun();
    renewal.place = cell->parts.back().place;
    if (write.records_lives) renewal.life = cell->LifeToRecord();
    renewal.expiry = {renewal.stamp, expires_at};
    cell->RemoveParts([](const CellPart& old) { return old.kind == PartKind::kRenewal; });
    cell->parts.push_back(std::move(renewal));
  }
  cell->Compute(resets);
}

void Head::NotePaged(const HeadWrite& write, KeyType of, const CellPart& part) {
  written = std::max(written, write.writer.era);
  newest = part.stamp;
  filled = {part.stamp, of};
  NoteSeen(part.writer, part.stamp);
}

void Head::SetExpiry(const HeadWrite& write, int64_t expires_at) {
  expiry = {NextStamp(write), expires_at};
  lapsed = false;
}

void Head::Delete(const HeadWrite& write) { Clear(write, NextStamp(write)); }

void Head::Lapse(const HeadWrite& write) {
  written = std::max(written, write.writer.era);
  lapsed = true;
}

void Head::Expire(const HeadWrite& write) {
  written = std::max(written, write.writer.era);
  Clear(write, newest);
}

void Head::JoinCell(const Head& other, const Cell& theirs, Cell* mine) const {
  mine->RemoveParts([&](const CellPart& part) {
    return other.HasSeen(part) && !std::ranges::binary_search(theirs.parts, part.identity(), {}, &CellPart::identity);
  });
  for (const CellPart& part : theirs.parts) {
    auto* const at = std::ranges::lower_bound(mine->parts, part.identity(), {}, &CellPart::identity);
    if (at != mine->parts.end() && at->identity() == part.identity()) {
      if (IsLaterForm(part, *at)) *at = part;
    } else if (!HasSeen(part)) {
      mine->parts.insert(at, part);
    }
  }
}

void Head::Join(const Head& other) {
  JoinCell(other, other.string, &string);
  for (auto& [name, cell] : fields) {
    if (!other.fields.contains(name)) JoinCell(other, Cell(), &cell);
  }
  for (const auto& [name, cell] : other.fields) JoinCell(other, cell, &fields[name]);
  for (const auto& [writer, stamp] : other.seen) NoteSeen(writer, stamp);
  for (const SubtotalReset& reset : other.resets) NoteReset(reset);
  newest = std::max(newest, other.newest);
  cleared = std::max(cleared, other.cleared);
  created = std::max(created, other.created);
  if (std::tie(expiry, lapsed) < std::tie(other.expiry, other.lapsed)) {
    expiry = other.expiry;
    lapsed = other.lapsed;
  }
  settled = std::max(settled, other.settled);
  written = std::max(written, other.written);
  born = std::max(born, other.born);
  places = std::max(places, other.places);
  pages = std::max(pages, other.pages);
  filled = std::max(filled, other.filled);
  Tidy();
}

bool Head::ClearUpTo(uint64_t stamp) {
  if (stamp <= cleared) return false;
  const auto is_cleared = [stamp](const CellPart& part) { return part.stamp <= stamp; };
  bool found = string.RemoveParts(is_cleared) || pages > 0;
  for (auto& [name, cell] : fields) found = cell.RemoveParts(is_cleared) || found;
  if (found) cleared = stamp;
  Tidy();
  return found;
}

void Head::CloseSubtotals(uint64_t writer, std::span<const Element::Ptr> elements) {
  // `open` holds the start timestamps of the subtotals (sums of increments) that the writer may still add to. It has an
  // entry for each era in which the writer appears in `resets`.
  std::map<CellWriter, std::set<uint64_t>> open;
  for (const SubtotalReset& reset : resets) {
    if (reset.writer.id == writer && !IsClosedRange(reset)) open[reset.writer].insert(newest + 1);
  }
  if (open.empty()) return;
  const auto note = [&open](const Cell& cell) {
    for (const CellPart& part : cell.parts) {
      if (part.kind == PartKind::kSubtotal && open.contains(part.writer)) open[part.writer].insert(part.since);
    }
  };
  note(string);
  for (const auto& [name, cell] : fields) note(cell);
  Cell unpacked;
  for (const Element::Ptr& element : elements) {
    element->Unpack(&unpacked);
    note(unpacked);
  }
  for (const SubtotalReset& reset : std::vector(resets)) {
    const auto begun = open.find(reset.writer);
    if (begun == open.end() || reset.since > newest || begun->second.contains(reset.since)) continue;
    const auto next = begun->second.upper_bound(reset.since);
    const uint64_t from = next == begun->second.begin() ? 0 : *std::prev(next) + 1;
    NoteReset({reset.writer, SubtotalReset::kClosed + from, newest, *next});
  }
  DropClosedResets(&resets);
}

void Head::Tidy() {
  const auto is_settled = [this](const CellWriter& writer, uint64_t stamp) {
    return writer.era < settled.first && stamp <= settled.second;
  };
  RemoveFromList(seen, [&](const auto& one) { return one.second <= cleared || is_settled(one.first, one.second); });
  RemoveFromList(resets, [&](const SubtotalReset& reset) { return is_settled(reset.writer, reset.stamp); });
  DropClosedResets(&resets);
  string.Compute(resets);
  for (auto& [name, cell] : fields) cell.Compute(resets);
  std::erase_if(fields, [](const Fields::value_type& field) { return field.second.empty(); });
}

bool Head::DropHiddenType() {
  const KeyType shown = type();
  bool found = std::erase_if(fields, [shown](const auto& field) { return TypeOfField(field.first) != shown; }) > 0;
  if (shown != KeyType::kString && !std::exchange(string, {}).empty()) found = true;
  return found || (PagedType() != shown && PagedType() != KeyType::kNone);
}

bool Head::IsCrowded() const {
  size_t reset_writers = 0;
  for (size_t i = 0; i < resets.size(); ++i) reset_writers += i == 0 || resets[i].writer != resets[i - 1].writer;
  return std::max(seen.size(), reset_writers) > kUnfoldedWritersMax || resets.size() > kUnfoldedResetsMax;
}

void Head::Fold(Era era) {
  if (era <= settled.first) return;
  string.Fold(era, resets);
  for (auto& [name, cell] : fields) cell.Fold(era, resets);
  settled = {era, newest};
  Tidy();
}

}  // namespace henge
