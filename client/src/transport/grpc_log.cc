#include <cstdlib>

#include "build_choices.h"
#include "henge/client.h"

#if HENGE_GRPC_LOGS_BY_ABSEIL
#include "absl/log/globals.h"
#else
#include <grpc/support/log.h>
#endif

namespace henge {
inline namespace v0 {

void SilenceGrpcLog() {
  if (std::getenv("GRPC_VERBOSITY") != nullptr) return;
#if HENGE_GRPC_LOGS_BY_ABSEIL
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  gpr_set_log_function([](gpr_log_func_args*) {});
#endif
}

}  // namespace v0
}  // namespace henge
