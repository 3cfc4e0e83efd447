// Parses a history file line by line. Any input is safe to pass in. One thread uses a reader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "tools/chaos/history/history.h"

namespace henge::chaos {

class HistoryReader {
 public:
  // Parses the next line. Returns INVALID_ARGUMENT, with the line number, if the line is malformed.
  absl::Status Add(std::string_view line);
  // Returns the history, or INVALID_ARGUMENT if it is truncated or has no operation.
  absl::StatusOr<History> Finish() &&;

 private:
  absl::Status Parse(std::string_view line);
  absl::Status Keep(Operation operation);

  History history_;
  absl::flat_hash_map<int64_t, const Operation*> last_of_client_;
  uint64_t lines_ = 0;
  bool begun_ = false;
  bool complete_ = false;
};

// Reads the file that a Recorder wrote.
absl::StatusOr<History> ReadHistory(const std::string& path);

}  // namespace henge::chaos
