// The checks of single members, for CheckCluster (cluster_checks.h). Each adds its findings to `findings`. Pure.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "henge/diagnosis.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/doctor/finding.h"

namespace henge::cli {

// The parts of a remedy.
struct Remedy {
  std::string henge;   // with the endpoint of a member that answers
  size_t members = 0;  // of the cluster
};

void CheckClock(const MemberAnswer& member, std::vector<Finding>* findings);
void CheckFiles(const MemberAnswer& member, std::vector<Finding>* findings);
void CheckMemory(const MemberAnswer& member, const NodeDiagnosis& diagnosis, std::vector<Finding>* findings);
void CheckDisk(const MemberAnswer& member, const NodeDiagnosis& diagnosis, const Remedy& remedy,
               std::vector<Finding>* findings);
void CheckCertificates(const MemberAnswer& member, const NodeDiagnosis& diagnosis,
                       std::chrono::system_clock::time_point now, std::vector<Finding>* findings);
// Whether clients of Redis Cluster were sent to ports that each answer for all keys.
void CheckClusterClients(const MemberAnswer& member, const NodeDiagnosis& diagnosis, std::vector<Finding>* findings);
// Whether the member could start again, and whether its settings say what the cluster does.
void CheckRestart(const MemberAnswer& member, const NodeDiagnosis& diagnosis, const Remedy& remedy,
                  std::vector<Finding>* findings);

// For a disk of a member or of this machine: its problem in words, or empty.
struct DiskVerdict {
  Urgency urgency = Urgency::kWarning;
  std::string problem;
};
DiskVerdict JudgeRoom(uint64_t free_bytes, uint64_t bytes);
DiskVerdict JudgeSync(std::chrono::microseconds sync_time);

}  // namespace henge::cli
