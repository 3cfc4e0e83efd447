#include "henge/diagnosis.h"

#include "client/src/admin/admin_call.h"
#include "core/base/status_macros.h"

namespace henge {
inline namespace v0 {

absl::StatusOr<NodeDiagnosis> DiagnoseNode(std::string_view endpoint, const DiagnosisOptions& wanted,
                                           const AdminOptions& options) {
  using std::chrono::milliseconds;
  v1::DiagnoseRequest request;
  request.set_log_bytes_max(wanted.log_bytes_max);
  request.set_time_disk(wanted.time_disk);
  const auto begun = std::chrono::system_clock::now();
  HENGE_ASSIGN_OR_RETURN(
      const auto reply,
      sdk::AskFirst(endpoint, sdk::AdminMethod<v1::DiagnoseRequest, v1::DiagnoseReply>(&v1::Admin::Stub::Diagnose),
                    request, options));
  const auto ended = std::chrono::system_clock::now();
  NodeDiagnosis diagnosis;
  diagnosis.round_trip = std::chrono::ceil<milliseconds>(ended - begun);
  const auto middle = std::chrono::floor<milliseconds>(begun.time_since_epoch() + (ended - begun) / 2);
  diagnosis.clock_ahead = milliseconds(reply.wall_ms()) - middle;
  for (const auto& setting : reply.settings()) {
    diagnosis.settings.push_back({setting.name(), setting.value(), setting.own()});
  }
  diagnosis.log.assign(reply.log().begin(), reply.log().end());
  diagnosis.memory_bytes = reply.memory_bytes();
  diagnosis.disk_bytes = reply.disk_bytes();
  diagnosis.disk_free_bytes = reply.disk_free_bytes();
  diagnosis.disk_sync = std::chrono::microseconds(reply.disk_sync_us());
  for (const auto& certificate : reply.certificates()) {
    diagnosis.certificates.push_back({certificate.port(), certificate.expires_at_s()});
  }
  diagnosis.restart_problems.assign(reply.restart_problems().begin(), reply.restart_problems().end());
  return diagnosis;
}

}  // namespace v0
}  // namespace henge
