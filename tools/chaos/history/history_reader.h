// Reads a history's file, line by line. It takes any bytes. One thread uses it.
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
  // INVALID_ARGUMENT, with the number of the line.
  absl::Status Add(std::string_view line);
  // INVALID_ARGUMENT if the history is cut off, or has no operation.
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

// For the file of a Recorder.
absl::StatusOr<History> ReadHistory(const std::string& path);

}  // namespace henge::chaos
