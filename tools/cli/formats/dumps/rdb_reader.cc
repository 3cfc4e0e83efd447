// Reads the records of an RDB file, one key at a time.
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/dumps/dump_records.h"
#include "tools/cli/formats/dumps/rdb_file.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

absl::Status ReadRdbRecords(const Reading& reading) {
  RdbFile file(reading.input);
  DumpRecords records(reading.options, reading.sink);
  HENGE_RETURN_IF_ERROR(
      file.Read([&](const DumpedKey& key, RowSource rows) { return records.Add(key, rows, file.key_offset()); }));
  reading.notes.libraries = file.libraries();
  if (reading.input.Peek().empty()) return reading.input.status();
  return absl::FailedPreconditionError(
      absl::StrCat("offset ", file.offset(),
                   ": more follows the end of the dump: if this is an append-only file, say --format aof"));
}

}  // namespace henge::cli
