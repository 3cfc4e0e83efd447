// The append-only files of Redis or Valkey: perhaps an RDB snapshot, and then commands. One thread uses it.
//
// Any command may change any key, so it replays all files in memory before it gives the first record.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/replay/log_replay.h"

namespace henge::cli {

class AppendOnlyLog {
 public:
  AppendOnlyLog();

  // FAILED_PRECONDITION for a damaged file. As in Redis, the last one may end within a command or a transaction,
  // which is then left out with a note.
  absl::Status Replay(TextInput& input, ReadNotes& notes, bool is_last = true);
  absl::Status ReplayFiles(const std::vector<std::string>& paths, ReadNotes& notes);

  uint64_t commands() const { return commands_; }
  std::vector<int> Databases() const { return replay_.Databases(); }
  // As ReadRdbRecords.
  absl::Status Read(const ReadOptions& options, const RecordSink& sink, ReadNotes& notes);

 private:
  // Returns its size.
  absl::StatusOr<uint64_t> LoadSnapshot(TextInput& input);

  LogReplay replay_;
  uint64_t commands_ = 0;
};

// Whether these first bytes are those of the snapshot in an appendonlydir.
bool BeginsAsAofBase(std::string_view head);

}  // namespace henge::cli
