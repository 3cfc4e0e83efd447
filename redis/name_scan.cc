#include "redis/name_scan.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "redis/glob.h"
#include "redis/model/types/short_cursor.h"

namespace henge {
namespace {

// A key's position in a scan is its segment number (8 bits) followed by the upper bits of its hash.
constexpr int kPositionHashBits = kScanPositionBits - 8;
// Making one page of a scan examines all candidate names. So a page may exceed COUNT, to finish in about kPagesOfNames
// pages. An enlarged page stays well below the 8,000 values that Lua can unpack.
constexpr size_t kPagesOfNames = 16;
constexpr size_t kEnlargedPageNamesMax = 2000;

uint64_t PositionOfSegment(uint64_t segment) { return segment << kPositionHashBits; }

Keyspace::Selected SelectForScan(CommandCall& call, const ScanArguments& scan, uint64_t from) {
  if (!call.keys.selects_keys()) return {call.keys.AllKeys()};
  if (from >= PositionOfSegment(KeySelection::kSegments)) return {};
  KeySelection wanted{.first = static_cast<uint32_t>(from >> kPositionHashBits)};
  if (scan.count != INT64_MAX) wanted.end = wanted.first + 1;
  if (scan.pattern != "*") wanted.patterns.emplace_back(scan.pattern);
  return call.keys.SelectKeys(wanted);
}

}  // namespace

std::optional<KeyPage> ScanKeys(CommandCall& call, const ScanArguments& scan) {
  const uint64_t from = PositionOfCursor(scan.cursor);
  Keyspace::Selected selected = SelectForScan(call, scan, from);
  Glob glob(scan.pattern);
  std::vector<std::pair<uint64_t, size_t>> ahead;  // The position of each match, and its index in `selected.names`.
  for (size_t i = 0; i < selected.names.size(); ++i) {
    const std::string& name = selected.names[i];
    const int64_t before = glob.steps();
    const uint64_t position =
        PositionOfSegment(call.keys.SegmentOfKey(name)) | Hash64(name) >> (64 - kPositionHashBits);
    if (position >= from && glob.Matches(name)) ahead.emplace_back(position, i);
    if (!call.Spend(kStepsOfElement + StepsToCopy(2 * name.size()) + glob.steps() - before)) return std::nullopt;
  }
  if (glob.too_costly()) call.keys.Abort(std::string(kGlobTooCostly));
  if (call.keys.aborted()) return std::nullopt;
  uint64_t end = PositionOfSegment(selected.end);
  const size_t enlarged = std::clamp(ahead.size() / kPagesOfNames, kNamesOfOnePage, kEnlargedPageNamesMax);
  if (const size_t count = std::max<size_t>(scan.count, enlarged); count < ahead.size()) {
    const auto last = ahead.begin() + static_cast<std::ptrdiff_t>(count - 1);
    std::ranges::nth_element(ahead, last);
    end = PageEndAfter(last->first);
  }
  KeyPage page{.cursor = CursorOfPageEnd(end)};
  for (const auto& [position, place] : ahead) {
    if (position >= end || call.keys.TypeOf(selected.names[place]) == KeyType::kNone) continue;
    page.names.push_back(std::move(selected.names[place]));
  }
  std::ranges::sort(page.names);
  return page;
}

void BeginScanReply(uint64_t cursor, size_t elements, ReplyWriter& reply) {
  reply.Array(2);
  reply.Bulk(absl::StrCat(cursor));
  reply.Array(elements);
}

}  // namespace henge
