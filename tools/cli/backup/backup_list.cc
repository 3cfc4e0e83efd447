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

// A backup's sequence number and start time. A newer backup compares greater.
using BackupAge = std::pair<uint64_t, uint64_t>;
BackupAge AgeOf(const ListedBackup& backup) { return {backup.sequence, backup.begun_ms}; }

void SpareUnordered(const ListedBackups& backups, uint64_t now_ms, KeptBackups* spared) {
  BackupAge newest;
  for (const auto& [name, backup] : backups) {
    if (!spared->contains(name)) newest = std::max(newest, AgeOf(backup));
  }
  const uint64_t latest_ms = newest.first == 0 ? now_ms : std::min(now_ms, newest.second);
  for (const auto& [name, backup] : backups) {
    if (backup.sequence == 0 && backup.begun_ms > latest_ms) spared->try_emplace(name, "of unknown age");
  }
}

}  // namespace

ListedBackups SumUp(const std::vector<SeenPart>& parts) {
  ListedBackups backups;
  std::map<std::string, std::vector<uint64_t>> times;
  for (const auto& [part, seen_by] : parts) {
    ListedBackup& backup = backups[part.name];
    if (!part.status.ok()) {
      backup.problem = absl::StrCat(part.member, ": ", part.status.message());
      continue;
    }
    ++backup.parts;
    times[part.name].push_back(part.begun_ms);
    backup.sequence = std::max(backup.sequence, part.sequence);
    backup.bytes += part.bytes;
    backup.bytes_here += part.bytes_here;
    backup.needs.insert(part.needs.begin(), part.needs.end());
    backup.missing.insert(part.members.begin(), part.members.end());
  }
  for (auto& [name, begun_ms] : times) {
    std::ranges::sort(begun_ms);
    backups[name].begun_ms = begun_ms[(begun_ms.size() - 1) / 2];
  }
  // The pairs of a backup's name and a member for which that member's files are usable.
  std::set<std::pair<std::string, std::string>> usable;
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

KeptBackups FindKept(const ListedBackups& backups, const Retention& retention, KeptBackups spared, uint64_t now_ms) {
  SpareUnordered(backups, now_ms, &spared);
  std::vector<std::pair<BackupAge, std::string>> whole;
  for (const auto& [name, backup] : backups) {
    if (backup.whole() && !spared.contains(name)) whole.emplace_back(AgeOf(backup), name);
  }
  std::ranges::sort(whole, std::greater());
  KeptBackups kept = std::move(spared);
  std::set<uint64_t> days;
  std::set<uint64_t> weeks;
  BackupAge oldest;  // The oldest backup that the policy keeps.
  int place = 0;
  for (const auto& [age, name] : whole) {
    const uint64_t day = backups.at(name).begun_ms / kMillisOfDay;
    const bool is_last = place++ < retention.last;
    const bool of_day = std::ssize(days) < retention.daily && days.insert(day).second;
    const bool of_week =
        std::ssize(weeks) < retention.weekly && weeks.insert((day + kEpochDaysAfterMonday) / kDaysOfWeek).second;
    if (of_week) kept[name] = "weekly";
    if (of_day) kept[name] = "daily";
    if (is_last) kept[name] = "recent";
    if (kept.contains(name)) oldest = age;
  }
  // Keep two kinds of incomplete backup. One that lacks a member's files is kept unless it is older than all that the
  // policy keeps, because it may be the only backup of its time. One with unusable files is kept because it may still
  // be in progress.
  for (const auto& [name, backup] : backups) {
    if (!backup.problem.empty() || (!backup.whole() && AgeOf(backup) >= oldest)) kept.try_emplace(name, "not whole");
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
