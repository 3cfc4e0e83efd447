// Turns records into the bytes of an export: JSON lines, CSV or RDB, perhaps in gzip. One thread uses it.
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
  bool rdb = false;  // it can't be continued
};

class ExportWriter {
 public:
  using Append = std::function<void(std::string_view bytes)>;

  // `continues`: the output has the beginning already, up to a call of Seal.
  ExportWriter(ExportForm form, Append append, bool continues = false);
  ~ExportWriter();
  ExportWriter(const ExportWriter&) = delete;
  ExportWriter& operator=(const ExportWriter&) = delete;

  void Add(const ScanItem& item);
  void Add(const ScanItem& item, const CollectionPart& part);
  void Add(const BucketView& bucket, uint32_t key_events);
  // After the last record of a whole export, and before Seal.
  // Only for an RDB file.
  void AddLibrary(std::string_view text);
  void End();
  // After it the bytes so far are a whole file, and more may follow.
  void Seal();
  // Ends the bytes so that import and other readers can tell that they are incomplete. `cursor` may be empty.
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
