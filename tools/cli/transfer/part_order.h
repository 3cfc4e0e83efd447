// Forwards the records of an import. A large collection arrives as several numbered records (parts), and is reported as
// failed if they are not consecutive. One thread uses the object.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

class PartOrder {
 public:
  // `sink` outlives this object.
  explicit PartOrder(const RecordSink& sink) : sink_(sink) {}

  // Forwards `record` to the sink. After a gap in a key's parts, drops that key's further parts.
  absl::Status Add(uint64_t line, absl::StatusOr<ImportRecord> record);
  // Fails the collection that lacks its last part, if there is one.
  absl::Status End();

 private:
  const RecordSink& sink_;
  // key_, type_ and line_ describe the latest part.
  std::string key_;
  std::string type_;
  uint64_t line_ = 0;
  uint64_t awaited_ = 0;  // The number of the part that must come next, or 0 if none is due.
  bool failed_ = false;
};

absl::Status PartWithoutStart(const ImportRecord& record);

// Returns the prefix "key 'KEY': " for a message. Keys from Redis have no line numbers to cite.
std::string KeyInMessage(const std::string& key);

}  // namespace henge::cli
