#include "membership/topology/zone_risk.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"

namespace henge {

void ZoneRisk::Add(const ClusterState& state, std::span<const MemberId> owners) {
  std::array<std::string_view, kReplicasMax> named;
  size_t count = 0;
  for (const MemberId id : owners) {
    const Member* const member = state.FindMember(id);
    if (member != nullptr && !member->zone.empty() && count < named.size()) named[count++] = member->zone;
  }
  const std::span<const std::string_view> zones(named.data(), count);
  const auto is_fatal = [&owners](size_t failing) { return 2 * failing >= owners.size(); };
  size_t most = 1;
  for (const std::string_view zone : zones) {
    const auto copies = static_cast<size_t>(std::ranges::count(zones, zone));
    most = std::max(most, copies);
    if (copies > 1 && is_fatal(copies)) zones_.emplace(zone);
  }
  if (!is_fatal(most)) return;
  const auto note = [&](Partitions* partitions) {
    ++partitions->without_majority;
    partitions->without_copy += most >= owners.size() ? 1 : 0;
  };
  note(&by_any_);
  if (most > 1) note(&by_shared_);
}

bool ZoneRisk::IsAbove(const ZoneRisk& before) const {
  return by_shared_.without_majority > before.by_any_.without_majority ||
         by_shared_.without_copy > before.by_any_.without_copy;
}

std::string ZoneRisk::Text() const {
  if (zones_.empty()) return "";
  const size_t partitions = by_shared_.without_majority;
  std::string text = absl::StrCat("the failure of zone ", absl::StrJoin(zones_, " or "), " leaves ",
                                  zones_.size() > 1 ? "some of " : "", partitions,
                                  partitions == 1 ? " partition" : " partitions", " without ");
  if (by_shared_.without_copy == partitions) return text + "any copy";
  text += "a majority of their copies";
  if (by_shared_.without_copy > 0) absl::StrAppend(&text, ", and ", by_shared_.without_copy, " without any");
  return text;
}

}  // namespace henge
