// A bucket of S3, or of a store that speaks its protocol, as an ObjectStore.
#pragma once

#include <memory>

#include "core/runtime/object_store.h"
#include "platform/s3/s3_settings.h"

namespace henge {

// It makes no request yet, so a node starts without its store.
std::unique_ptr<ObjectStore> MakeS3Store(S3Place place, VariableReader variable);

}  // namespace henge
