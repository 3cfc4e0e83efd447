#include "core/model/types/cell.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/model/types/hyperloglog.h"

namespace henge {
namespace {

constexpr size_t kPartHeaderBytes = 24;

uint64_t AddendOf(const CellPart& part, std::span<const SubtotalReset> resets) {
  const std::pair subtotal(part.writer, part.since);
  const auto reset = std::ranges::lower_bound(resets, subtotal, {}, &SubtotalReset::subtotal);
  const bool was_reset = part.kind == PartKind::kSubtotal && reset != resets.end() && reset->subtotal() == subtotal;
  return was_reset ? part.total - reset->total : part.total;
}

// The text of the last part, which is a value.
std::string NewestValueOf(std::span<const CellPart> parts) {
  const CellPart& newest = parts.back();
  std::string text = newest.bytes;
  for (const CellPart& part : parts.first(parts.size() - 1)) {
    if (part.kind != newest.kind || part.since != newest.since) continue;
    if (part.kind == PartKind::kRegisters) text = JoinHyperLogLogs(text, part.bytes);
    if (part.kind == PartKind::kGreatest && part.bytes > text) text = part.bytes;
    if (part.kind != PartKind::kBits) continue;
    text.resize(std::max(text.size(), part.bytes.size()));
    for (size_t i = 0; i < part.bytes.size(); ++i) text[i] = static_cast<char>(text[i] | part.bytes[i]);
  }
  return text;
}

}  // namespace

size_t Cell::bytes() const {
  size_t sum = 0;
  for (const CellPart& part : parts) sum += kPartHeaderBytes + part.bytes.size();
  return sum;
}

size_t Cell::FirstCounted() const {
  size_t first = parts.size();
  while (first > 0 && parts[first - 1].adds()) --first;
  return first;
}

FieldExpiry Cell::Expiry() const {
  const size_t first = FirstCounted();
  FieldExpiry newest;
  if (first > 0) newest = std::max(parts[first - 1].expiry, {parts[first - 1].stamp, 0});
  for (size_t i = first; i < parts.size(); ++i) newest = std::max(newest, parts[i].expiry);
  return newest;
}

void Cell::Compute(std::span<const SubtotalReset> resets) {
  const size_t first = FirstCounted();
  if (parts.size() <= 1 && first == parts.size()) return computed.reset();
  computed = first == 0 ? "0" : NewestValueOf({parts.data(), first});
  int64_t base = 0;
  // A value that is no integer hides the increments that were concurrent with it.
  if (first == parts.size() || !absl::SimpleAtoi(*computed, &base) || absl::StrCat(base) != *computed) return;
  auto sum = static_cast<uint64_t>(base);
  for (size_t i = first; i < parts.size(); ++i) sum += AddendOf(parts[i], resets);
  computed = absl::StrCat(static_cast<int64_t>(sum));
}

// The sum is no new write: a concurrent removal of the cell takes it along.
void Cell::Fold(Era settled, std::span<const SubtotalReset> resets) {
  const auto folds = [settled](const CellPart& part) { return part.adds() && part.writer.era < settled; };
  std::optional<CellPart> sum;
  for (size_t i = FirstCounted(); i < parts.size(); ++i) {
    const CellPart& part = parts[i];
    if (!folds(part)) continue;
    const uint64_t total = (sum.has_value() ? sum->total : 0) + AddendOf(part, resets);
    const FieldExpiry expiry = std::max(part.expiry, sum.has_value() ? sum->expiry : FieldExpiry());
    sum = CellPart{part.stamp, part.writer, PartKind::kSum, settled.value(), total, part.place, {}, expiry};
  }
  RemoveParts(folds);
  if (sum.has_value()) parts.insert(std::ranges::lower_bound(parts, *sum), *sum);
}

}  // namespace henge
