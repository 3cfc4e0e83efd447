// Buffers a key read from Henge or Redis until it is known to be complete. A read can therefore start over, and a
// failed read leaves no partial key. One thread uses a copy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "tools/cli/formats/part_spool.h"
#include "tools/cli/transfer/collection_reader.h"

namespace henge::cli {

// The content of one key: a string or the parts of a collection. It has neither if the key was absent.
struct KeyCopy {
  int64_t expires_at_ms = 0;  // 0 = never
  std::optional<std::string> text = {};
  PartSpool parts = {};
  bool of_one_instant = true;

  // Fills the copy from `reply`, which must be a successful reply to WholeReadCommand.
  absl::Status TakeWhole(const std::string& key, const std::string& type, RedisValue reply);
};

}  // namespace henge::cli
