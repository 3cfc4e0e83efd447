// Turns the keys of a dump or of a replayed log into the records of an import. One thread uses the object.
//
// The records are numbered for --skip and for resume files. A key uses up one number for each line that it would have
// in an export. Expired hash fields count too, so that the numbers don't change with time. If a key is split into
// several records, they all carry the key's last number, so that the key is skipped only as a whole.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/replay/log_replay.h"

namespace henge::cli {

class DumpRecords {
 public:
  // `options` and `sink` must outlive this object.
  DumpRecords(const ReadOptions& options, const RecordSink& sink);

  // Passes the records of one key to the sink. `offset` is the key's position in its file, for messages. Returns the
  // sink's error, or DATA_LOSS if the rows are damaged.
  absl::Status Add(const DumpedKey& key, RowSource rows, std::optional<uint64_t> offset = std::nullopt);

 private:
  const ReadOptions& options_;
  const RecordSink& sink_;
  const int64_t now_ms_;
  int told_database_ = -1;
  uint64_t number_ = 0;
};

}  // namespace henge::cli
