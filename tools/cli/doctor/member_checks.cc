#include "tools/cli/doctor/member_checks.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "membership/model/gossip/clock_watch.h"
#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

using std::chrono::hours;
using std::chrono::microseconds;
using std::chrono::milliseconds;

// Synchronised clocks differ by less than a tenth of this.
constexpr int64_t kClockOffWarnMs = 1000;
constexpr double kFilesShareWarn = 0.8;
constexpr double kMemoryShareWarn = 0.9;
// Compactions need room for copies of what they merge.
constexpr double kFreeShareWarn = 0.15;
constexpr microseconds kSyncWarn = milliseconds(50);
constexpr microseconds kSyncCritical = milliseconds(500);
constexpr hours kCertificateWarn{24 * 14};
constexpr hours kCertificateCritical{24 * 3};

std::string SettingOf(const NodeDiagnosis& diagnosis, const std::string& name) {
  const auto at = std::find_if(diagnosis.settings.begin(), diagnosis.settings.end(),
                               [&name](const NodeDiagnosis::Setting& setting) { return setting.name == name; });
  return at == diagnosis.settings.end() ? "" : at->value;
}

}  // namespace

void CheckClock(const MemberAnswer& member, std::vector<Finding>* findings) {
  const int64_t ahead_ms = member.status->clock_ahead_ms;
  const int64_t off_ms = std::abs(ahead_ms);
  if (off_ms < kClockOffWarnMs) return;
  findings->push_back({off_ms > kClockOffMaxMs ? Urgency::kCritical : Urgency::kWarning, member.member->name,
                       absl::StrCat("its clock is ", HumanDuration(static_cast<double>(off_ms) / 1e3),
                                    ahead_ms > 0 ? " ahead of" : " behind",
                                    " those of most members: values expire at the wrong time, and last-writer-wins "
                                    "buckets may keep the wrong one"),
                       absl::StrCat("on ", member.member->name, ": timedatectl set-ntp true")});
}

void CheckFiles(const MemberAnswer& member, std::vector<Finding>* findings) {
  const uint64_t open = member.status->figure("process_open_fds");
  const uint64_t most = member.status->figure("process_max_fds");
  if (most == 0 || static_cast<double>(open) < kFilesShareWarn * static_cast<double>(most)) return;
  findings->push_back(
      {Urgency::kWarning, member.member->name,
       absl::StrCat("it has ", open, " files and connections open and may have ", most, ": it will refuse connections"),
       absl::StrCat("on ", member.member->name,
                    ": raise LimitNOFILE by 'systemctl edit henged', then systemctl restart henged")});
}

void CheckMemory(const MemberAnswer& member, const NodeDiagnosis& diagnosis, std::vector<Finding>* findings) {
  const uint64_t used = member.status->resident_bytes;
  if (diagnosis.memory_bytes == 0 ||
      static_cast<double>(used) < kMemoryShareWarn * static_cast<double>(diagnosis.memory_bytes)) {
    return;
  }
  findings->push_back({Urgency::kCritical, member.member->name,
                       absl::StrCat("it uses ", HumanBytes(used), " of the ", HumanBytes(diagnosis.memory_bytes),
                                    " of memory that it may use: the system may kill it"),
                       absl::StrCat("give ", member.member->name,
                                    " more memory, or lower store.block_cache and store.record_cache in its settings, "
                                    "then systemctl restart henged")});
}

DiskVerdict JudgeRoom(uint64_t free_bytes, uint64_t bytes) {
  if (bytes == 0 || static_cast<double>(free_bytes) >= kFreeShareWarn * static_cast<double>(bytes)) return {};
  return {Urgency::kWarning,
          absl::StrCat("only ", HumanBytes(free_bytes), " of ", HumanBytes(bytes), " are free on the disk")};
}

DiskVerdict JudgeSync(microseconds sync_time) {
  if (sync_time < kSyncWarn) return {};
  return {sync_time < kSyncCritical ? Urgency::kWarning : Urgency::kCritical,
          absl::StrFormat("the disk takes %d ms to make a small write durable, and each put waits for that",
                          std::chrono::duration_cast<milliseconds>(sync_time).count())};
}

void CheckDisk(const MemberAnswer& member, const NodeDiagnosis& diagnosis, const Remedy& remedy,
               std::vector<Finding>* findings) {
  const std::string& name = member.member->name;
  const std::string folder = SettingOf(diagnosis, "data_dir");
  const std::string more_room =
      absl::StrCat("give ", name, " a larger disk (df -h ", folder.empty() ? "DATA_DIR" : folder, "), or ",
                   remedy.members == 1 ? "a second member, which takes over a part of the data"
                                       : absl::StrCat("fewer data: ", remedy.henge, " cluster weight ", name,
                                                      " 50, then ", remedy.henge, " cluster plan"));
  if (const std::string& disk = member.status->disk; !disk.empty() && disk != "plenty") {
    findings->push_back(
        {Urgency::kCritical, name,
         absl::StrCat("its disk is nearly full (", HumanBytes(member.status->figure("henge_disk_free_bytes")),
                      " free): it ", DiskRefusal(disk)),
         more_room});
  } else if (DiskVerdict room = JudgeRoom(diagnosis.disk_free_bytes, diagnosis.disk_bytes); !room.problem.empty()) {
    findings->push_back({room.urgency, name, std::move(room.problem), more_room});
  }
  if (DiskVerdict slow = JudgeSync(diagnosis.disk_sync); !slow.problem.empty()) {
    findings->push_back({slow.urgency, name, std::move(slow.problem),
                         absl::StrCat("on ", name,
                                      ": see who else writes (vmstat -d 5), and put data_dir on a local "
                                      "disk that is fast to sync")});
  }
}

void CheckCertificates(const MemberAnswer& member, const NodeDiagnosis& diagnosis,
                       std::chrono::system_clock::time_point now, std::vector<Finding>* findings) {
  const std::string& name = member.member->name;
  for (const NodeDiagnosis::Certificate& certificate : diagnosis.certificates) {
    const auto left = std::chrono::system_clock::time_point(std::chrono::seconds(certificate.expires_at_s)) - now;
    if (left >= kCertificateWarn) continue;
    const double left_s = std::chrono::duration<double>(left).count();
    const std::string when = certificate.expires_at_s == 0 ? "can't be read"
                             : left_s <= 0                 ? "has expired"
                                                           : absl::StrCat("expires in ", HumanDuration(left_s));
    const std::string issued =
        certificate.port == "site" ? "SITE --site --dir PKI_DIR" : name + " --dir PKI_DIR --host HOST";
    findings->push_back({left < kCertificateCritical ? Urgency::kCritical : Urgency::kWarning, name,
                         absl::StrCat("its certificate for the ", certificate.port, " port ", when),
                         absl::StrCat("henge pki issue ", issued, ", and copy the files to ", name,
                                      ", which takes them within seconds")});
  }
}

void CheckClusterClients(const MemberAnswer& member, const NodeDiagnosis& diagnosis, std::vector<Finding>* findings) {
  if (member.status->figure("henge_resp_plain_slot_maps_total") == 0) return;
  if (!SettingOf(diagnosis, "resp_cluster_listen").empty()) return;
  findings->push_back({Urgency::kWarning, member.member->name,
                       "a client of Redis Cluster has asked it for the slots. Such a client adds up the answers of all "
                       "nodes, so SCAN, KEYS, DBSIZE and key events show each key several times",
                       "give each member resp_cluster_listen, and restart them one after the other"});
}

void CheckRestart(const MemberAnswer& member, const NodeDiagnosis& diagnosis, const Remedy& remedy,
                  std::vector<Finding>* findings) {
  const std::string& name = member.member->name;
  for (const std::string& problem : diagnosis.restart_problems) {
    findings->push_back(
        {Urgency::kCritical, name, absl::StrCat("it could not restart: ", problem),
         absl::StrCat("on ", name, ": fix that before it stops, then run ", remedy.henge, " doctor again")});
  }
  const std::string zone = SettingOf(diagnosis, "zone");
  if (zone.empty() || zone == member.member->zone) return;
  findings->push_back(
      {Urgency::kWarning, name,
       absl::StrCat("its setting zone is ", zone, ", but the cluster has it in ",
                    member.member->zone.empty() ? "no zone" : absl::StrCat("zone ", member.member->zone),
                    ": the setting counts only when a node joins"),
       absl::StrCat("'henge cluster zone ", name, " ", zone, "', then ", remedy.henge,
                    " cluster plan; or correct the setting before the next start")});
}

}  // namespace henge::cli
