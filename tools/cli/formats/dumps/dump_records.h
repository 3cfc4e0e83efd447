// Turns the keys of a dump or of a replayed log into the records of an import. One thread uses it.
//
// For --skip and resume files, a key counts once for each line that it would have in an export. Expired fields count
// too, so that time changes no number. All its parts get its last number, so that it is skipped only as a whole.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/replay/log_replay.h"

namespace henge::cli {

class DumpRecords {
 public:
  // Both outlive it.
  DumpRecords(const ReadOptions& options, const RecordSink& sink);

  // `offset` is the key's place in its file, for messages. An error is that of the sink, or DATA_LOSS of the rows.
  absl::Status Add(const DumpedKey& key, RowSource rows, std::optional<uint64_t> offset = std::nullopt);

 private:
  const ReadOptions& options_;
  const RecordSink& sink_;
  const int64_t now_ms_;
  int told_database_ = -1;
  uint64_t number_ = 0;
};

}  // namespace henge::cli
