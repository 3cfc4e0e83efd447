#include "tools/cli/transfer/dry_run.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/base/limits.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"

namespace henge::cli {
namespace {

constexpr size_t kPreviewVersions = 10;
constexpr uint64_t kPreviewErrorsMax = 20;
constexpr size_t kPreviewCellBytes = 80;

struct PreviewRow {
  std::string bucket;  // empty: that of the flags
  std::string key;
  std::string value;
  std::optional<int64_t> expires_at_ms;
};

absl::Status CheckStorable(const ImportRecord& record, bool typed) {
  absl::Status status = typed && record.key.empty() ? absl::OkStatus() : CheckKey(record.key);
  status.Update(CheckValueSizes(record, typed));
  return status;
}

// In the notation of scan, a tab that an escape has made would look like the text of the file.
std::string PreviewCell(const std::string& bytes) {
  return absl::StrReplaceAll(OneLine(bytes, kPreviewCellBytes),
                             {{"\\\\", "\\"}, {"\\t", "<tab>"}, {"\\n", "<newline>"}, {"\\r", "<return>"}});
}

void PrintPreviewTable(Context& context, const std::vector<PreviewRow>& rows) {
  Table table({{.title = "BUCKET", .only_if_used = true},
               {"KEY"},
               {.title = "EXPIRES (UTC)", .only_if_used = true},
               {"VALUE"}});
  for (const PreviewRow& row : rows) {
    const absl::Time expiry = absl::FromUnixMillis(row.expires_at_ms.value_or(0));
    table.AddRow({Escape(row.bucket), PreviewCell(row.key),
                  expiry == absl::UnixEpoch() ? "" : absl::FormatTime("%Y-%m-%d %H:%M:%S", expiry, absl::UTCTimeZone()),
                  PreviewCell(row.value)});
  }
  table.Print(context.out());
}

Json PreviewJson(const std::vector<PreviewRow>& rows) {
  Json list = Json::array();
  for (const PreviewRow& row : rows) {
    Json& json = list.emplace_back();
    if (!row.bucket.empty()) json["bucket"] = row.bucket;
    SetBytes(json, "key", row.key);
    SetBytes(json, "value", row.value);
    if (row.expires_at_ms.has_value()) json["expires_at_ms"] = *row.expires_at_ms;
  }
  return list;
}

}  // namespace

ExitCode PreviewImport(Context& context, ImportSource& source, uint64_t skip) {
  std::vector<PreviewRow> rows;
  std::string bucket;
  bool typed = false;
  uint64_t records = 0, failed = 0;
  const absl::Status status = source.Read([&](uint64_t number, absl::StatusOr<ImportRecord> record) {
    const bool names_bucket = record.ok() && record->bucket.has_value();
    if (names_bucket) {
      bucket = record->bucket->name;
      typed = record->bucket->kind == "typed";
    }
    if (names_bucket || number <= skip) return absl::OkStatus();
    if (const absl::Status bad = record.ok() ? CheckStorable(*record, typed) : record.status(); !bad.ok()) {
      if (++failed <= kPreviewErrorsMax) context.Say(absl::StrCat(source.Place(number), ": ", bad.message()));
      return absl::OkStatus();
    }
    if (record->ends_key()) ++records;
    if (record->collection.has_value() && record->begins_key()) record->values = {record->collection->Text()};
    for (size_t i = 0; i < record->values.size() && rows.size() < kPreviewVersions; ++i) {
      rows.push_back({bucket, record->key, std::move(record->values[i]), record->expires_at_ms[i]});
    }
    return absl::OkStatus();
  });
  if (!status.ok()) return context.Fail(status);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", failed == 0},
                                 {"format", source.format_name()},
                                 {"records", records},
                                 {"failed", failed},
                                 {"first", PreviewJson(rows)},
                                 {"notes", source.notes()}})
                  << '\n';
  } else {
    PrintPreviewTable(context, rows);
  }
  for (const std::string& note : source.notes()) context.Say(note);
  context.Say(absl::StrCat("would import ", records, records == 1 ? " record; " : " records; ", failed,
                           " would fail. Nothing was written"));
  return failed == 0 ? ExitCode::kOk : ExitCode::kError;
}

}  // namespace henge::cli
