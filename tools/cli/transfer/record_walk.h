// Walks over the records of a bucket in ring order, page by page; for scan and export.
//
// A token of text holds a position between two records, also for another process. It has the page's cursor and the last
// key that was handled since. The walk goes on behind that key, also if it is gone by then. If the key's tablet has
// split meanwhile, the page has another order, and comes again as a whole.
//
// The node checks a page's cursor, but never sees that key. So a token with a key begins with a checksum, which also
// covers the bucket, the prefix and the part. Tokens of release 0.6 have none.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "tools/bench/command_line.h"
#include "tools/cli/common/context.h"
#include "tools/cli/output/progress.h"
#include "tools/cli/transfer/export_writer.h"

namespace henge::cli {

struct WalkPosition {
  std::string cursor;                   // of the page
  std::optional<std::string> last_key;  // handled since
  std::optional<uint32_t> tablet = {};  // the partition of that key, if the bucket's tablets may split
  std::string checksum = {};            // empty: the token has none
};
std::string EncodePosition(const WalkPosition& position);
absl::StatusOr<WalkPosition> DecodePosition(const std::string& token);

// The options that scan and export share.
struct WalkFlags {
  std::string prefix;
  uint64_t limit = 0;  // 0 = none
  std::string cursor;  // token
  uint32_t page_bytes = 1 << 20;
  bool to_csv = false;      // a collection ends the walk
  bool incomplete = false;  // a collection that can't be read is left out
  uint32_t part = 0;        // of a parallel scan
  uint32_t parts = 1;
};
// Only --limit, --cursor and --page-bytes, which a range has too.
void AddPagingOptions(CLI::App& command, WalkFlags& flags);
void AddWalkOptions(CLI::App& command, WalkFlags& flags);

// Where the flags say to begin. INVALID_ARGUMENT for a cursor that is none.
absl::StatusOr<WalkPosition> StartOf(const WalkFlags& flags);

struct WalkResult {
  uint64_t records = 0;
  uint64_t bytes = 0;       // of keys and values
  uint64_t left_out = 0;    // collections, by WalkFlags::incomplete
  bool done = false;        // nothing follows
  std::string next;         // token of the position to continue from
  absl::Status status;      // why the walk ended early
  bool within_key = false;  // it ended after some parts of a collection, which lies behind `next`
};

// Calls `handle` for each record, and after each page `on_page` with the result so far. An error of `on_page` ends the
// walk. With `parts`, a collection whose members the scan omits is read by commands, and goes there instead.
WalkResult WalkRecords(Context& context, Client& client, const WalkFlags& flags, WalkPosition position,
                       Progress& progress, const std::function<void(const ScanItem&)>& handle,
                       const std::function<absl::Status(const WalkResult&)>& on_page, ExportWriter* parts = nullptr);

absl::Status FlushStandardOutput(Context& context);
void SayExported(Context& context, const WalkResult& result, double seconds);
// The same of an export to `file`; with -o json also as a document.
void ReportExport(Context& context, const std::string& file, const WalkResult& result, double seconds);
// Says how a walk to standard output has ended, and where to go on. If that holds `json_lines`, a failure is the last
// of them, so that a reader can tell a cut list from a whole one.
ExitCode EndWalk(Context& context, const WalkResult& result, bool json_lines);

}  // namespace henge::cli
