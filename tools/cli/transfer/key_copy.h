// A key of Henge or Redis as it was read. It waits here until it is known to be whole, so that a read can begin again,
// and a failed one leaves no half of a key. One thread uses it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "tools/cli/formats/part_spool.h"
#include "tools/cli/transfer/collection_reader.h"

namespace henge::cli {

// It has neither a text nor parts if the key was absent.
struct KeyCopy {
  int64_t expires_at_ms = 0;  // 0 = never
  std::optional<std::string> text = {};
  PartSpool parts = {};
  bool of_one_instant = true;

  // `reply` is that of WholeReadCommand, and no error.
  absl::Status TakeWhole(const std::string& key, const std::string& type, RedisValue reply);
};

}  // namespace henge::cli
