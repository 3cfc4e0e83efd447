#include "platform/net/name_lookup.h"

#include <cstdlib>

namespace henge {

void LookNamesUpBySystem() { setenv("GRPC_DNS_RESOLVER", "native", /*replace=*/0); }

}  // namespace henge
