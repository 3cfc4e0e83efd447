#include <grpc/support/log.h>

#include <cstdlib>

#include "henge/client.h"

namespace henge {
inline namespace v0 {

void SilenceGrpcLog() {
  if (std::getenv("GRPC_VERBOSITY") == nullptr) gpr_set_log_function([](gpr_log_func_args*) {});
}

}  // namespace v0
}  // namespace henge
