#include "tools/cli/bundle/bundle_files.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/model/ring/cluster_state.h"
#include "tools/cli/cluster/cluster_health.h"
#include "tools/cli/cluster/status_json.h"
#include "tools/cli/doctor/cluster_checks.h"
#include "tools/cli/doctor/examination.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

// So that the name of each file fits into the archive.
constexpr size_t kMemberNameShownMax = 40;

std::string FileOf(const Member& member, const char* what) {
  std::string name = member.name;
  if (name.size() > kMemberNameShownMax) {
    name = absl::StrCat(name.substr(0, kMemberNameShownMax), "-", member.id.value());
  }
  return absl::StrCat(name, ".", what);
}

Json StateJson(const Ring& ring) {
  const ClusterState& state = ring.state();
  Json json = {{"cluster", Hex(state.cluster.value())},
               {"state_version", state.version.value()},
               {"state_digest", Hex(ring.digest())},
               {"replicas", state.replicas},
               {"partitions_moving", state.moves.size()}};
  json["members"] = Json::array();
  const std::vector<Ownership> ownership = CountOwnership(state);
  for (size_t i = 0; i < state.members.size(); ++i) {
    const Member& member = state.members[i];
    json["members"].push_back({{"id", member.id.value()},
                               {"name", member.name},
                               {"status", NameOfStatus(member.status)},
                               {"client_address", member.client_address},
                               {"peer_address", member.peer_address},
                               {"zone", member.zone},
                               {"weight", member.weight},
                               {"store", Hex(member.store.value())},
                               {"owned_partitions", ownership[i].owned}});
  }
  json["buckets"] = Json::array();
  for (const Bucket& bucket : state.buckets) {
    json["buckets"].push_back({{"id", bucket.id.value()},
                               {"name", bucket.name},
                               {"read_quorum", bucket.read_quorum},
                               {"write_quorum", bucket.write_quorum},
                               {"ttl_ms", bucket.ttl_ms}});
  }
  // Most partitions share their owners with their neighbours.
  std::map<std::string, int> lists;
  for (const PreferenceList& owners : state.owners) ++lists[state.NamesOf(owners)];
  json["partitions_by_owners"] = lists;
  return json;
}

Json MachineJson(const NodeDiagnosis& diagnosis) {
  Json json = {{"clock_ahead_ms", diagnosis.clock_ahead.count()}, {"round_trip_ms", diagnosis.round_trip.count()},
               {"memory_bytes", diagnosis.memory_bytes},          {"disk_bytes", diagnosis.disk_bytes},
               {"disk_free_bytes", diagnosis.disk_free_bytes},    {"disk_sync_us", diagnosis.disk_sync.count()}};
  json["certificates"] = Json::array();
  for (const NodeDiagnosis::Certificate& certificate : diagnosis.certificates) {
    json["certificates"].push_back({{"port", certificate.port}, {"expires_at_s", certificate.expires_at_s}});
  }
  return json;
}

void AddDiagnosis(const Member& member, const NodeDiagnosis& diagnosis, std::vector<BundleFile>* files) {
  std::string settings;
  for (const NodeDiagnosis::Setting& setting : diagnosis.settings) {
    absl::StrAppend(&settings, setting.name, " = \"", setting.value, "\"\n");
  }
  files->emplace_back(FileOf(member, "settings"), std::move(settings));
  files->emplace_back(FileOf(member, "machine.json"), PrettyJson(MachineJson(diagnosis)) + '\n');
  files->emplace_back(FileOf(member, "log"), absl::StrCat(absl::StrJoin(diagnosis.log, "\n"), "\n"));
}

}  // namespace

std::vector<BundleFile> MakeBundle(const Ring& ring, const std::vector<MemberAnswer>& answers,
                                   const MemberDiagnoses& diagnoses, std::chrono::system_clock::time_point now) {
  std::vector<BundleFile> files;
  std::string missing;
  for (size_t i = 0; i < answers.size(); ++i) {
    const Member& member = *answers[i].member;
    if (answers[i].status.ok()) {
      files.emplace_back(FileOf(member, "status.json"), PrettyJson(StatusJson(*answers[i].status)) + '\n');
    }
    if (diagnoses[i].ok()) {
      AddDiagnosis(member, *diagnoses[i], &files);
    } else {
      absl::StrAppend(&missing, "- ", member.name,
                      answers[i].status.ok() ? " gave its status only: " : " didn't answer: ",
                      diagnoses[i].status().message(), "\n");
    }
  }
  const Examination examination = Examine({ring, answers, diagnoses, now});
  files.emplace_back("doctor.json", PrettyJson(ExaminationJson(examination)) + '\n');
  files.emplace_back("cluster.json", PrettyJson(StateJson(ring)) + '\n');
  files.emplace_back(
      "README.txt",
      absl::StrCat("Made by henge debug bundle at ", absl::FormatTime(absl::FromChrono(now), absl::UTCTimeZone()),
                   ".\n", Summary(HealthOf(ring, answers)), ".\n\n",
                   "cluster.json has the cluster state, doctor.json what henge doctor finds. Of each member there are\n"
                   "its status with all metrics, its settings, its machine and the end of its log. Keys, values and\n"
                   "secrets are left out. Names of buckets and clients, addresses and paths are not.\n",
                   missing.empty() ? "" : "\nIncomplete:\n", missing));
  return files;
}

}  // namespace henge::cli
