// Turns records into the bytes of an export: JSON lines, CSV or RDB, optionally compressed with gzip. One thread uses a
// writer.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "henge/admin.h"
#include "henge/client.h"
#include "tools/cli/formats/collection_part.h"
#include "tools/cli/formats/rdb_writer.h"

struct z_stream_s;

namespace henge::cli {

struct ExportForm {
  bool csv = false;
  bool gzip = false;
  bool with_context = false;
  bool rdb = false;  // An RDB export can't be resumed.
};

class ExportWriter {
 public:
  using Append = std::function<void(std::string_view bytes)>;

  // If `continues` is true, the output already holds the start of the export, up to a call of Seal().
  ExportWriter(ExportForm form, Append append, bool continues = false);
  ~ExportWriter();
  ExportWriter(const ExportWriter&) = delete;
  ExportWriter& operator=(const ExportWriter&) = delete;

  void Add(const ScanItem& item);
  void Add(const ScanItem& item, const CollectionPart& part);
  void Add(const BucketView& bucket, uint32_t key_events);
  // Adds a library of Redis functions. Call it only for an RDB export.
  void AddLibrary(std::string_view text);
  // Marks the export as complete. Call it after the last record, and before Seal().
  void End();
  // Makes the bytes written so far a well-formed file. More records may follow.
  void Seal();
  // Ends the output in a way that shows `henge import` and other readers that the export is incomplete. `cursor` is the
  // position at which the scan stopped, and may be empty.
  void EndWithFailure(const absl::Status& why, const std::string& cursor);

 private:
  void Write(const std::string& text);
  void Deflate(const std::string& text, int flush);

  const ExportForm form_;
  const Append append_;
  std::unique_ptr<z_stream_s> gzip_;
  RdbFileWriter rdb_;
  bool sealed_;
};

}  // namespace henge::cli
