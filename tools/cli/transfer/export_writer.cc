#include "tools/cli/transfer/export_writer.h"

#include <zlib.h>

#include <utility>

#include "core/base/check.h"
#include "tools/cli/formats/export_csv.h"
#include "tools/cli/formats/export_line.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

// At this gzip level, compression is faster than the cluster delivers records. The default level would slow the export
// down.
constexpr int kExportGzipLevel = 3;
constexpr int kExportGzipMemory = 8;  // zlib's default

}  // namespace

ExportWriter::ExportWriter(ExportForm form, Append append, bool continues)
    : form_(form), append_(std::move(append)), sealed_(continues) {
  if (form_.gzip) {
    gzip_ = std::make_unique<z_stream>();
    deflateInit2(gzip_.get(), kExportGzipLevel, Z_DEFLATED, MAX_WBITS + 16, kExportGzipMemory, Z_DEFAULT_STRATEGY);
  }
  if (form_.csv && !continues) Write(ExportCsvHeader());
  if (form_.rdb) Write(rdb_.Begin());
}

ExportWriter::~ExportWriter() {
  if (gzip_ != nullptr) deflateEnd(gzip_.get());
}

void ExportWriter::Add(const ScanItem& item) {
  if (form_.rdb) return Write(rdb_.Add(item));
  Write(form_.csv ? ExportCsvRows(item) : ExportLine(item, form_.with_context) + '\n');
}

void ExportWriter::Add(const ScanItem& item, const CollectionPart& part) {
  Write(form_.rdb ? rdb_.Add(item, part) : ExportLine(item, part) + '\n');
}

void ExportWriter::Add(const BucketView& bucket, uint32_t key_events) {
  Write(form_.rdb ? rdb_.Select(bucket.redis_db.value_or(0)) : BucketLine(bucket, key_events) + '\n');
}

void ExportWriter::AddLibrary(std::string_view text) { Write(rdb_.AddLibrary(text)); }

void ExportWriter::End() {
  if (form_.rdb) Write(rdb_.End());
}

// Ends the current gzip stream. A gzip file may consist of several concatenated streams, so writing can continue
// afterwards.
void ExportWriter::Seal() {
  if (gzip_ == nullptr || std::exchange(sealed_, true)) return;
  Deflate("", Z_FINISH);
  deflateReset(gzip_.get());
}

void ExportWriter::EndWithFailure(const absl::Status& why, const std::string& cursor) {
  Json json = FailureJson(why);
  if (!cursor.empty()) json["cursor"] = cursor;
  // An RDB file needs no line that reports the failure, because readers notice that its end is missing.
  if (!form_.rdb) Write(form_.csv ? ExportCsvFailure() : OneLineJson(json) + '\n');
  Seal();
}

void ExportWriter::Write(const std::string& text) {
  sealed_ = false;
  if (gzip_ == nullptr) return append_(text);
  Deflate(text, Z_NO_FLUSH);
}

void ExportWriter::Deflate(const std::string& text, int flush) {
  HENGE_CHECK(gzip_ != nullptr);
  gzip_->next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));  // zlib only reads it
  gzip_->avail_in = static_cast<uInt>(text.size());
  do {
    char chunk[16 << 10];
    gzip_->next_out = reinterpret_cast<Bytef*>(chunk);
    gzip_->avail_out = sizeof chunk;
    deflate(gzip_.get(), flush);
    append_({chunk, sizeof chunk - gzip_->avail_out});
  } while (gzip_->avail_out == 0);
}

}  // namespace henge::cli
