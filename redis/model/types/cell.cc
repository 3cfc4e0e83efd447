#include "redis/model/types/cell.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/versions/hlc.h"
#include "redis/model/types/decimal.h"
#include "redis/model/types/hyperloglog.h"

namespace henge {
namespace {

constexpr size_t kPartHeaderBytes = 24;

// Adds up the increments that several parts of a cell (a mergeable counter) hold.
struct Addends {
  void Add(const CellPart& part, std::span<const SubtotalReset> resets) {
    const std::pair subtotal(part.writer, part.since);
    const auto reset = std::ranges::lower_bound(resets, subtotal, {}, &SubtotalReset::subtotal);
    const bool was_reset = part.kind == PartKind::kSubtotal && reset != resets.end() && reset->subtotal() == subtotal;
    total += was_reset ? part.total - reset->total : part.total;
    if (part.bytes.empty()) return;
    Decimal sum = Decimal::Of(fraction) + Decimal::Of(part.bytes);
    if (was_reset) sum = sum - Decimal::Of(reset->fraction);
    fraction = sum.Text();
  }

  // Adds the sum to the number in `text`. If `text` is not a number to which the sum can be added, `text` stays
  // unchanged, and the increments have no visible effect.
  void AddTo(std::string* text) const {
    int64_t integer = 0;
    if (fraction.empty() && absl::SimpleAtoi(*text, &integer) && absl::StrCat(integer) == *text) {
      *text = absl::StrCat(static_cast<int64_t>(static_cast<uint64_t>(integer) + total));
    } else if (const std::optional<Decimal> base = Decimal::Parse(*text); base.has_value() && !fraction.empty()) {
      *text = (*base + Decimal::Of(absl::StrCat(static_cast<int64_t>(total))) + Decimal::Of(fraction)).Text();
    }
  }

  uint64_t total = 0;
  std::string fraction;
};

double ScoreOfPart(const CellPart& part) {
  double score = 0;
  std::from_chars(part.bytes.data(), part.bytes.data() + part.bytes.size(), score);
  return score;
}

// Returns the greatest `since` of the conditional scores (ZADD GT, LT or NX) among `parts`. That is the timestamp of
// the newest unconditional write that those scores have replaced.
uint64_t ReplacedBefore(std::span<const CellPart> parts) {
  uint64_t stamp = 0;
  for (const CellPart& part : parts) {
    if (part.is_bound()) stamp = std::max(stamp, part.since);
  }
  return stamp;
}

size_t EndOfValues(std::span<const CellPart> parts) {
  size_t end = parts.size();
  while (end > 0 && parts[end - 1].adds()) --end;
  return end;
}

// Returns the score that wins if the concurrent writes in `parts` are applied in timestamp order. The last part must be
// a conditional score (ZADD GT, LT or NX).
const CellPart& WinningScoreOf(std::span<const CellPart> parts) {
  const uint64_t replaced_before = ReplacedBefore(parts);
  const CellPart* winner = nullptr;
  for (const CellPart& part : parts) {
    if (part.adds() || part.stamp < replaced_before) continue;
    if (winner != nullptr && part.kind == PartKind::kFirst) continue;
    if (winner != nullptr && part.kind == PartKind::kHighest && ScoreOfPart(part) <= ScoreOfPart(*winner)) continue;
    if (winner != nullptr && part.kind == PartKind::kLowest && ScoreOfPart(part) >= ScoreOfPart(*winner)) continue;
    winner = &part;
  }
  return winner == nullptr ? parts.back() : *winner;
}

// Returns whether the increments in `parts` created the field anew after `expiry` had passed, rather than continuing
// the old counter. A writer that saw the old counter records that counter's creation time in CellPart::life. Releases
// before 0.6 don't record it; there, an expiry that is older than the increments shows that the writer saw the old
// counter.
bool BeginAfter(const FieldExpiry& expiry, std::span<const CellPart> parts) {
  // If the expiry's own write timestamp is not before the expiry time, the timestamps have run ahead of the wall clock,
  // and can't be compared with that time.
  if (expiry.at_ms == 0 || expiry.stamp >= StampAt(expiry.at_ms)) return false;
  const uint64_t begun = std::ranges::min_element(parts, {}, &CellPart::alive_since)->alive_since();
  const auto inherits = [begun](const CellPart& part) { return part.expiry.stamp != 0 && part.expiry.stamp < begun; };
  return begun >= StampAt(expiry.at_ms) && std::ranges::none_of(parts, inherits);
}

void DropVoidRenewals(Cell* cell) {
  uint64_t first = UINT64_MAX;
  for (const CellPart& part : cell->parts) {
    if (part.kind != PartKind::kRenewal) first = std::min(first, part.begun());
  }
  cell->RemoveParts([first](const CellPart& part) { return part.kind == PartKind::kRenewal && part.since < first; });
}

// Returns the text of the last of `parts`, merged with the concurrent parts of the same PartKind. The last part must
// hold a value, not increments.
std::string NewestValueOf(std::span<const CellPart> parts) {
  const CellPart& newest = parts.back();
  if (newest.is_bound()) return WinningScoreOf(parts).bytes;
  std::string text = newest.bytes;
  for (const CellPart& part : parts.first(parts.size() - 1)) {
    if (!part.CountsBeside(newest)) continue;
    if (part.kind == PartKind::kRegisters) text = JoinHyperLogLogs(text, part.bytes);
    if (part.kind == PartKind::kGreatest && part.bytes > text) text = part.bytes;
    if (part.kind != PartKind::kBits) continue;
    text.resize(std::max(text.size(), part.bytes.size()));
    for (size_t i = 0; i < part.bytes.size(); ++i) text[i] = static_cast<char>(text[i] | part.bytes[i]);
  }
  return text;
}

}  // namespace

// Clamps the time, because an expiry may lie beyond the range of hybrid clock timestamps.
uint64_t StampAt(int64_t unix_ms) {
  constexpr int64_t kLatestMs = UINT64_MAX >> HybridClock::kLogicalBits;
  return static_cast<uint64_t>(std::clamp<int64_t>(unix_ms, 0, kLatestMs)) << HybridClock::kLogicalBits;
}

uint64_t CellPart::begun() const {
  if (kind == PartKind::kSum) return 0;
  return adds() ? since : stamp;
}

size_t Cell::bytes() const {
  size_t sum = 0;
  for (const CellPart& part : parts) sum += kPartHeaderBytes + part.bytes.size();
  return sum;
}

// A conditional score (ZADD GT, LT or NX) replaces only the increments that its writer has seen. Concurrent increments
// count as if they had come after that score (S33).
size_t Cell::FirstCounted() const {
  size_t first = EndOfValues(parts);
  if (first == 0 || !parts[first - 1].is_bound()) return first;
  const uint64_t replaced_before = ReplacedBefore(parts);
  for (size_t i = first; i > 0 && parts[i - 1].stamp >= replaced_before; --i) {
    if (parts[i - 1].adds()) {
      first = i - 1;
    } else if (!parts[i - 1].is_bound()) {
      break;
    }
  }
  return first;
}

size_t Cell::FirstLiving() const {
  const size_t first = FirstCounted();
  size_t living = 0;
  FieldExpiry newest = first > 0 ? parts[first - 1].expiry : FieldExpiry();
  for (size_t i = first; i < parts.size(); ++i) {
    if (BeginAfter(newest, {parts.data() + i, parts.size() - i})) {
      living = i;
      newest = {};
    }
    const bool is_replaced = first > 0 && parts[i].expiry.stamp < parts[first - 1].stamp;
    if (!is_replaced) newest = std::max(newest, parts[i].expiry);
  }
  return living;
}

uint64_t Cell::LifeToRecord() const {
  const auto has_expiry = [](const CellPart& part) { return part.expiry.stamp != 0; };
  if (std::ranges::none_of(parts, has_expiry)) return 0;
  // A kSum part, which combines old increments, has lost the timestamp of the first of them. The lowest timestamp, 1,
  // is used instead.
  return std::max<uint64_t>(std::ranges::min_element(parts, {}, &CellPart::alive_since)->alive_since(), 1);
}

FieldExpiry Cell::Expiry() const {
  const size_t living = FirstLiving();
  const size_t first = std::max(FirstCounted(), living);
  FieldExpiry newest;
  if (first > living) newest = std::max(parts[first - 1].expiry, {parts[first - 1].stamp, 0});
  for (size_t i = first; i < parts.size(); ++i) newest = std::max(newest, parts[i].expiry);
  return newest;
}

void Cell::Compute(std::span<const SubtotalReset> resets) {
  DropVoidRenewals(this);
  const size_t living = FirstLiving();
  const size_t first = std::max(FirstCounted(), living);
  if (parts.size() <= 1 && first == parts.size()) return computed.reset();
  const size_t values = EndOfValues(parts);
  computed = values <= living ? "0" : NewestValueOf({parts.data(), values});
  if (first == parts.size()) return;
  Addends addends;
  for (size_t i = first; i < parts.size(); ++i) {
    if (parts[i].adds()) addends.Add(parts[i], resets);
  }
  addends.AddTo(&*computed);
}

// The kSum part takes over the timestamp and the writer of one of the parts that it replaces. It therefore doesn't
// count as a new write, and a concurrent removal of the cell removes the sum too.
void Cell::Fold(Era settled, std::span<const SubtotalReset> resets) {
  const auto folds = [settled](const CellPart& part) { return part.adds() && part.writer.era < settled; };
  std::optional<CellPart> sum;
  bool has_increments = false;
  Addends addends;
  DropFormerLives();
  for (size_t i = FirstCounted(); i < parts.size(); ++i) {
    const CellPart& part = parts[i];
    if (!folds(part)) continue;
    addends.Add(part, resets);
    const FieldExpiry expiry = std::max(part.expiry, sum.has_value() ? sum->expiry : FieldExpiry());
    // Avoid taking the timestamp and writer from a kRenewal part (a change of expiry). Another site's next change of
    // expiry removes the part with that timestamp and writer, and would then remove the sum.
    if (!has_increments || part.kind != PartKind::kRenewal)
      sum = CellPart{.stamp = part.stamp, .writer = part.writer, .kind = PartKind::kSum, .place = part.place};
    has_increments = has_increments || part.kind != PartKind::kRenewal;
    sum->since = settled.value();
    sum->total = addends.total;
    sum->bytes = addends.fraction;
    sum->expiry = expiry;
  }
  RemoveParts(folds);
  if (sum.has_value()) parts.insert(std::ranges::lower_bound(parts, *sum), *sum);
}

}  // namespace henge
