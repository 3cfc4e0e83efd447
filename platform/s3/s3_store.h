// Implements ObjectStore on a bucket of S3, or of any service that speaks its protocol.
#pragma once

#include <memory>

#include "core/runtime/object_store.h"
#include "platform/s3/s3_settings.h"

namespace henge {

// Creates the store without sending a request, so that a node can start while S3 is unreachable.
std::unique_ptr<ObjectStore> MakeS3Store(S3Place place, VariableReader variable);

}  // namespace henge
