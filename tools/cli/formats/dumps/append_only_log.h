// Reads the append-only files of Redis or Valkey: an optional RDB snapshot, followed by commands. One thread uses the
// object.
//
// Any command may change any key, so all files are replayed in memory before the first record comes out.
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

  // Replays one file. Returns FAILED_PRECONDITION if it is damaged. As in Redis, the last file may end within a command
  // or a transaction, which is then left out with a note.
  absl::Status Replay(TextInput& input, ReadNotes& notes, bool is_last = true);
  absl::Status ReplayFiles(const std::vector<std::string>& paths, ReadNotes& notes);

  uint64_t commands() const { return commands_; }
  std::vector<int> Databases() const { return replay_.Databases(); }
  // Passes the replayed keys to `sink`, in the same form as ReadRdbRecords does.
  absl::Status Read(const ReadOptions& options, const RecordSink& sink, ReadNotes& notes);

 private:
  // Loads the RDB snapshot at the start of `input`. Returns its size in bytes, or 0 if there is none.
  absl::StatusOr<uint64_t> LoadSnapshot(TextInput& input);

  LogReplay replay_;
  uint64_t commands_ = 0;
};

// Returns whether `head` is the start of the snapshot in an appendonlydir.
bool BeginsAsAofBase(std::string_view head);

}  // namespace henge::cli
