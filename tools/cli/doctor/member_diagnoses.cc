#include "tools/cli/doctor/member_diagnoses.h"

#include <future>

namespace henge::cli {

MemberDiagnoses DiagnoseMembers(const ClusterState& state, const std::vector<MemberAnswer>& answers,
                                const DiagnosisOptions& wanted, const AdminOptions& options) {
  std::vector<std::future<absl::StatusOr<NodeDiagnosis>>> pending;
  pending.reserve(answers.size());
  for (const MemberAnswer& answer : answers) {
    pending.push_back(std::async(std::launch::async, [&]() -> absl::StatusOr<NodeDiagnosis> {
      if (!answer.status.ok()) return answer.status.status();
      DiagnosisOptions asked = wanted;
      asked.time_disk = wanted.time_disk && answer.status->state != "stalled";  // the node would hang with its disk
      const bool is_direct = answer.status->relay.empty() || !answer.stranger.has_value();
      return DiagnoseNode(is_direct ? answer.member->client_address : "", asked,
                          ForMember(options, state.origin(), answer.member->id));
    }));
  }
  MemberDiagnoses diagnoses;
  diagnoses.reserve(pending.size());
  for (auto& one : pending) diagnoses.push_back(one.get());
  return diagnoses;
}

}  // namespace henge::cli
