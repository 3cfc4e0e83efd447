#include "tools/cli/transfer/run_health.h"

#include <algorithm>

namespace henge::cli {
namespace {

constexpr size_t kFirstWindow = 8;
// So many failures in a row end a run whose requests go one at a time.
constexpr size_t kLoneFailuresMax = 4;

// The next request may fare better.
bool MayPass(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status);
}

}  // namespace

bool IsOfCluster(const absl::Status& status) {
  return MayPass(status) || absl::IsNotFound(status) || absl::IsPermissionDenied(status) ||
         absl::IsUnauthenticated(status);
}

size_t RunHealth::window() const { return any_success_ ? in_flight_max_ : std::min(in_flight_max_, kFirstWindow); }

bool RunHealth::Note(uint64_t line, const absl::Status& status, double share) {
  if (status.ok()) {
    any_success_ = true;
    in_a_row_ = 0;
    return false;
  }
  if (!IsOfCluster(status)) return true;
  if (trouble_.lines++ == 0) {
    trouble_.line = line;
    trouble_.status = status;
  }
  const auto places = static_cast<size_t>(std::min(share, 1.0) * static_cast<double>(window()));
  in_a_row_ += std::max<size_t>(places / kLoneFailuresMax, 1);
  if (verdict_.ok() && (!MayPass(status) || in_a_row_ >= window())) verdict_ = status;
  return false;
}

void RunHealth::End() {
  if (verdict_.ok() && !any_success_ && in_a_row_ > 0) verdict_ = trouble_.status;
}

}  // namespace henge::cli
