// Writes one record of an import to a typed bucket as one transaction, so that it appears whole or not at all.
#pragma once

#include <functional>

#include "absl/status/status.h"
#include "henge/redis.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/transfer/rules/send_pace.h"

namespace henge::cli {

// ALREADY_EXISTS: the key is there, and was to be absent. OUT_OF_RANGE: the record has expired. INVALID_ARGUMENT: the
// bucket refuses it.
using TypedWriteDone = std::function<void(const absl::Status&)>;

// `record` has a part or one value. `done` runs once, at once or on an IO thread; `client` must live until then.
void WriteTypedRecord(const Client& client, const std::string& bucket, Patience patience,
                      const ImportRecord& record, bool if_absent, TypedWriteDone done);

}  // namespace henge::cli
