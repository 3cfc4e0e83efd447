// Writes one record of an import to a typed bucket as one transaction, so that it appears whole or not at all.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "henge/redis.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/transfer/rules/send_pace.h"

namespace henge::cli {

// Receives the result of a write. ALREADY_EXISTS means that the key exists although `if_absent` was set. OUT_OF_RANGE
// means that the record has expired, and INVALID_ARGUMENT that the bucket refuses it.
using TypedWriteDone = std::function<void(const absl::Status&)>;

// Starts writing `record`, which must hold either a part of a collection or exactly one value. `done` runs once, either
// inside this call or on an IO thread. `client` must stay alive until then.
void WriteTypedRecord(const Client& client, const std::string& bucket, Patience retry_timeout,
                      const ImportRecord& record, bool if_absent, TypedWriteDone done);

}  // namespace henge::cli
