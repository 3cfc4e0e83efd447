// Passes the records of a source on, and fails a collection whose parts don't follow each other. One thread uses it.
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

  // After a gap, the key's further parts are left out.
  absl::Status Add(uint64_t line, absl::StatusOr<ImportRecord> record);
  // Fails the collection that lacks its last part, if there is one.
  absl::Status End();

 private:
  const RecordSink& sink_;
  // Of the latest part.
  std::string key_;
  std::string type_;
  uint64_t line_ = 0;
  uint64_t awaited_ = 0;  // the number of the next one; 0 = none
  bool failed_ = false;
};

absl::Status PartWithoutStart(const ImportRecord& record);

// "key 'KEY': ". The keys of Redis have no line numbers.
std::string KeyInMessage(const std::string& key);

}  // namespace henge::cli
