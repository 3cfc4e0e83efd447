#include "tools/cli/backup/backup_list.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::cli {
namespace {

constexpr uint64_t kMillisOfDay = 86'400'000;
constexpr uint64_t kDaysOfWeek = 7;
constexpr uint64_t kEpochDaysAfterMonday = 3;

}  // namespace

ListedBackups SumUp(const std::vector<SeenPart>& parts) {
  ListedBackups backups;
  for (const auto& [part, seen_by] : parts) {
    ListedBackup& backup = backups[part.name];
    if (!part.status.ok()) {
      backup.problem = absl::StrCat(part.member, ": ", part.status.message());
      continue;
    }
    ++backup.parts;
    backup.begun_ms = std::max(backup.begun_ms, part.begun_ms);
    backup.bytes += part.bytes;
    backup.bytes_here += part.bytes_here;
    backup.needs.insert(part.needs.begin(), part.needs.end());
    backup.missing.insert(part.members.begin(), part.members.end());
  }
  std::set<std::pair<std::string, std::string>> usable;  // backup and member
  for (const auto& [part, seen_by] : parts) {
    if (!part.status.ok()) continue;
    backups[part.name].missing.erase(part.member);
    usable.emplace(part.name, part.member);
  }
  for (const auto& [part, seen_by] : parts) {
    for (const std::string& base : part.needs) {
      if (usable.contains({base, part.member})) continue;
      backups[part.name].problem = absl::StrCat(part.member, ": it needs files of ", base, ", which are not there");
    }
  }
  return backups;
}

KeptBackups FindKept(const ListedBackups& backups, const Retention& retention, KeptBackups spared) {
  std::vector<std::pair<uint64_t, std::string>> whole;
  for (const auto& [name, backup] : backups) {
    if (backup.whole() && !spared.contains(name)) whole.emplace_back(backup.begun_ms, name);
  }
  std::ranges::sort(whole, std::greater());
  KeptBackups kept = std::move(spared);
  std::set<uint64_t> days;
  std::set<uint64_t> weeks;
  uint64_t oldest_ms = 0;  // of those that the policy keeps
  int place = 0;
  for (const auto& [begun_ms, name] : whole) {
    const uint64_t day = begun_ms / kMillisOfDay;
    const bool is_last = place++ < retention.last;
    const bool of_day = std::ssize(days) < retention.daily && days.insert(day).second;
    const bool of_week =
        std::ssize(weeks) < retention.weekly && weeks.insert((day + kEpochDaysAfterMonday) / kDaysOfWeek).second;
    if (of_week) kept[name] = "weekly";
    if (of_day) kept[name] = "daily";
    if (is_last) kept[name] = "recent";
    if (kept.contains(name)) oldest_ms = begun_ms;
  }
  // One that lacks a member may be all that there is of its time. One with a problem may still be being written.
  for (const auto& [name, backup] : backups) {
    if (!backup.problem.empty() || (!backup.whole() && backup.begun_ms >= oldest_ms))
      kept.try_emplace(name, "not whole");
  }
  for (size_t known = 0; std::exchange(known, kept.size()) != kept.size();) {
    for (const auto& [name, backup] : backups) {
      if (!kept.contains(name)) continue;
      for (const std::string& base : backup.needs) kept.try_emplace(base, "a base of " + name);
    }
  }
  return kept;
}

}  // namespace henge::cli
