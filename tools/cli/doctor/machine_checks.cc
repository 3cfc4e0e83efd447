#include "tools/cli/doctor/machine_checks.h"

#include <sys/timex.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "platform/os/file_limit.h"
#include "platform/os/usable_memory.h"
#include "tools/cli/doctor/member_checks.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr char kThisMachine[] = "this machine";
constexpr uint64_t kFilesWarn = 16384;
constexpr uint64_t kMemoryWarnBytes = uint64_t{512} << 20;
// A node takes no writes with less room than half of this (store.free_for_writes).
constexpr uint64_t kRoomCriticalBytes = uint64_t{1} << 30;

// A cluster of the usual size.
constexpr size_t kMembersUsual = 3;

void CheckFolder(const MachineFacts& facts, std::vector<Finding>* findings) {
  if (!facts.disk.ok()) {
    findings->push_back({Urgency::kCritical, kThisMachine, std::string(facts.disk.status().message()),
                         absl::StrCat("mkdir -p ", facts.folder, ", or name another directory with --folder")});
    return;
  }
  const std::string more_room = absl::StrCat(
      "df -h ", facts.folder, " names the disk: free some of it, or name a directory on another one with --folder");
  if (facts.disk->free_bytes < kRoomCriticalBytes) {
    findings->push_back({Urgency::kCritical, kThisMachine,
                         absl::StrCat("only ", HumanBytes(facts.disk->free_bytes), " are free in ", facts.folder,
                                      ": a node would refuse writes"),
                         more_room});
  } else if (DiskVerdict room = JudgeRoom(facts.disk->free_bytes, facts.disk->bytes); !room.problem.empty()) {
    findings->push_back({room.urgency, kThisMachine, absl::StrCat(room.problem, " of ", facts.folder), more_room});
  }
  if (DiskVerdict slow = JudgeSync(facts.disk->sync_time); !slow.problem.empty()) {
    findings->push_back({slow.urgency, kThisMachine, std::move(slow.problem),
                         "see who else writes (vmstat -d 5), or name a directory on another disk with --folder"});
  }
}

}  // namespace

MachineFacts ReadMachine(const std::string& folder) {
  timex clock{};  // all modes off: only reads
  return {.folder = folder,
          .files_max = RaiseFileLimit(),
          .memory_bytes = UsableMemoryBytes(),
          .clock_synchronised = ntp_adjtime(&clock) != TIME_ERROR,
          .disk = ProbeDisk(folder, /*time_syncs=*/true)};
}

std::vector<Finding> CheckMachine(const MachineFacts& facts) {
  std::vector<Finding> findings;
  const char* const raise_files = "ulimit -Hn 65536 as root, or LimitNOFILE=65536 in the unit of the service";
  if (const auto shares = ShareFiles(facts.files_max, kMembersUsual); !shares.ok()) {
    findings.push_back({Urgency::kCritical, kThisMachine, std::string(shares.status().message()), raise_files});
  } else if (facts.files_max < kFilesWarn) {
    findings.push_back({Urgency::kWarning, kThisMachine,
                        absl::StrCat("a process may have only ", facts.files_max,
                                     " files and connections open: a node would refuse clients early"),
                        raise_files});
  }
  if (facts.memory_bytes < kMemoryWarnBytes) {
    findings.push_back({Urgency::kWarning, kThisMachine,
                        absl::StrCat("a process may use only ", HumanBytes(facts.memory_bytes), " of memory"),
                        "raise the limit of the control group or container to 512 MiB or more"});
  }
  CheckFolder(facts, &findings);
  if (!facts.clock_synchronised) {
    findings.push_back({Urgency::kWarning, kThisMachine,
                        "its clock is not synchronised: times to live and last-writer-wins buckets need right clocks",
                        "timedatectl set-ntp true"});
  }
  std::stable_sort(findings.begin(), findings.end(),
                   [](const Finding& a, const Finding& b) { return a.urgency > b.urgency; });
  return findings;
}

}  // namespace henge::cli
