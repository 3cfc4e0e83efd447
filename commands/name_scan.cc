#include "commands/name_scan.h"

#include <algorithm>

#include "commands/glob.h"
#include "core/base/hash.h"

namespace henge {
namespace {

// Each page looks at all names, so a large database gets larger pages than COUNT asks for.
constexpr size_t kPagesOfNames = 64;

uint64_t CursorOfName(std::string_view name) { return Hash64(name) >> 11; }

// The last cursor of the page; nothing if it is the last page.
std::optional<uint64_t> EndOfNamePage(std::span<const std::string_view> names, const ScanArguments& scan) {
  const size_t count = std::max<size_t>(scan.count, names.size() / kPagesOfNames);
  if (names.size() <= std::max(count, kNamesOfOnePage)) return std::nullopt;
  std::vector<uint64_t> ahead;
  for (const std::string_view name : names) {
    if (const uint64_t cursor = CursorOfName(name); cursor >= scan.cursor) ahead.push_back(cursor);
  }
  if (ahead.size() <= count) return std::nullopt;
  std::nth_element(ahead.begin(), ahead.begin() + (count - 1), ahead.end());
  return ahead[count - 1];
}

}  // namespace

std::optional<NamePage> ScanNames(CommandCall& call, std::span<const std::string_view> names,
                                  const ScanArguments& scan) {
  const std::optional<uint64_t> last = EndOfNamePage(names, scan);
  NamePage page{.cursor = last ? *last + 1 : 0};
  Glob glob(scan.pattern);
  size_t bytes = 0;
  for (size_t i = 0; i < names.size(); ++i) {
    const uint64_t cursor = CursorOfName(names[i]);
    if (cursor >= scan.cursor && cursor <= last.value_or(cursor) && glob.Matches(names[i])) page.matches.push_back(i);
    bytes += names[i].size();
  }
  if (!call.Spend(glob.steps() + StepsToCopy(2 * bytes))) return std::nullopt;
  if (!glob.too_costly()) return page;
  call.keys.Abort(std::string(kGlobTooCostly));
  return std::nullopt;
}

void BeginScanReply(uint64_t cursor, size_t elements, ReplyWriter& reply) {
  reply.Array(2);
  reply.Bulk(absl::StrCat(cursor));
  reply.Array(elements);
}

}  // namespace henge
