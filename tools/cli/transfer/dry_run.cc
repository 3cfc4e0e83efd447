#include "tools/cli/transfer/dry_run.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/shared_buckets.h"
#include "tools/cli/common/cluster_view.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"
#include "tools/cli/output/table.h"
#include "tools/cli/transfer/part_order.h"
#include "tools/cli/transfer/rules/record_fit.h"

namespace henge::cli {
namespace {

constexpr size_t kPreviewVersions = 10;
constexpr uint64_t kPreviewErrorsMax = 20;
constexpr size_t kPreviewCellBytes = 80;
// The wait for the cluster unless --timeout is given. It is short, because a file is often checked before a cluster
// exists.
constexpr std::chrono::seconds kPreviewTimeout{1};

struct PreviewRow {
  std::string bucket;  // Empty for the bucket that the flags name.
  std::string key;
  std::string value;
  std::optional<int64_t> expires_at_ms;
};

// Returns the bucket that an import would create from `options`, with only the settings that affect its limits.
Bucket BucketToCreate(const BucketOptions& options) {
  Bucket bucket{.name = options.name, .typed = options.kind == "typed"};
  if (options.conflict != NameOf(ConflictPolicy::kSiblings)) bucket.conflict = ConflictPolicy::kNone;
  if (bucket.typed && options.placement != "spread") bucket.tablets = TabletMap::Together(HomeOfBucket(bucket.name));
  return bucket;
}

class Preview {
 public:
  // `cluster` is null if no node answered. All four arguments must outlive the preview.
  Preview(Context& context, const ImportSource& source, const PreviewOptions& options, const ClusterState* cluster)
      : context_(context), source_(source), options_(options), cluster_(cluster) {
    const Bucket* const bucket = cluster == nullptr ? nullptr : cluster->FindBucket(context.flags().bucket);
    if (bucket != nullptr) bucket_ = *bucket;
  }

  absl::Status Add(uint64_t number, absl::StatusOr<ImportRecord> record) {
    if (record.ok() && record->bucket.has_value()) return Enter(*record->bucket);
    if (number <= options_.skip) return absl::OkStatus();
    if (!record.ok()) {
      Refuse(number, std::string(record.status().message()));
      return absl::OkStatus();
    }
    if (cluster_ != nullptr) HENGE_RETURN_IF_ERROR(CheckBucket(number, *record));
    if (Admit(number, *record)) Show(*std::move(record));
    return absl::OkStatus();
  }

  std::vector<PreviewRow> rows;
  uint64_t records = 0;
  uint64_t failed = 0;
  uint64_t expired = 0;

 private:
  absl::Status Enter(const BucketOptions& named) {
    HENGE_RETURN_IF_ERROR(options_.check_bucket(named));
    shown_bucket_ = named.name;
    const bool is_database = source_.has_databases();
    if (is_database && context_.flags().bucket_given && cluster_ != nullptr) return absl::OkStatus();
    bucket_ = BucketToCreate(named);
    if (cluster_ == nullptr) return absl::OkStatus();
    const Bucket* const present =
        cluster_->FindBucket(is_database ? DatabaseName(*cluster_, *named.redis_db) : named.name);
    if (present != nullptr) bucket_ = *present;
    return absl::OkStatus();
  }

  absl::Status CheckBucket(uint64_t number, const ImportRecord& record) const {
    if (!bucket_.has_value()) {
      return absl::NotFoundError(
          absl::StrCat("there is no bucket '", context_.flags().bucket, "': see 'henge bucket list'"));
    }
    if (options_.merges && !bucket_->typed && record.context.empty()) return MergeWithoutContext(number);
    return CheckSiteRole(*cluster_, *bucket_, BucketUse::kWrite);
  }

  // Checks `record` against its bucket, and counts it if it would fail or has expired. Returns false if the import
  // would leave out this record, or has left out an earlier piece of the same collection.
  bool Admit(uint64_t number, const ImportRecord& record) {
    if (record.begins_key()) key_bytes_ = 0;
    if (!key_bytes_.has_value()) return false;
    *key_bytes_ += HeldBytes(record);
    const absl::Status fits = bucket_.has_value()
                                  ? CheckRecordFits(record, *key_bytes_, *bucket_)
                                  : CheckRecordFits(record, *key_bytes_, {.typed = record.collection.has_value()});
    if (!fits.ok()) {
      Refuse(number, absl::StrCat(record.key.empty() ? "" : KeyInMessage(record.key), fits.message()));
    } else if (HasExpired(record, absl::ToUnixMillis(absl::Now()))) {
      ++expired;
    } else {
      return true;
    }
    key_bytes_.reset();
    return false;
  }

  void Refuse(uint64_t number, const std::string& why) {
    if (++failed <= kPreviewErrorsMax) context_.Say(absl::StrCat(source_.Place(number), ": ", why));
  }

  void Show(ImportRecord record) {
    if (record.ends_key()) ++records;
    if (rows.size() == kPreviewVersions) return;
    if (record.collection.has_value() && record.begins_key()) record.values = {record.collection->Text()};
    for (size_t i = 0; i < record.values.size() && rows.size() < kPreviewVersions; ++i) {
      rows.push_back({shown_bucket_, record.key, std::move(record.values[i]), record.expires_at_ms[i]});
    }
  }

  Context& context_;
  const ImportSource& source_;
  const PreviewOptions& options_;
  const ClusterState* const cluster_;
  std::optional<Bucket> bucket_;  // The current bucket, if it is known.
  std::string shown_bucket_;
  std::optional<uint64_t> key_bytes_;  // The size of the current key's parts so far. Empty once the key is left out.
};

// Formats `bytes` for the preview table. A tab becomes "<tab>", not "\t" as in `henge scan`, because the user would
// mistake "\t" for an escape in the file that the import failed to decode.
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

ExitCode PreviewImport(Context& context, ImportSource& source, const PreviewOptions& options) {
  AdminOptions asking = context.ForAdmin();
  if (!context.flags().timeout_given) asking.timeout = kPreviewTimeout;
  const absl::StatusOr<Ring> ring = FetchRingFrom(context.flags().endpoints, asking);
  Preview preview(context, source, options, ring.ok() ? &ring->state() : nullptr);
  const absl::Status status = source.Read(std::bind_front(&Preview::Add, &preview));
  if (!status.ok()) return context.Fail(status);
  if (context.output() == Output::kJson) {
    context.out() << PrettyJson({{"ok", preview.failed == 0},
                                 {"format", source.format_name()},
                                 {"records", preview.records},
                                 {"failed", preview.failed},
                                 {"expired", preview.expired},
                                 {"buckets_known", ring.ok()},
                                 {"first", PreviewJson(preview.rows)},
                                 {"notes", source.notes()}})
                  << '\n';
  } else {
    PrintPreviewTable(context, preview.rows);
  }
  for (const std::string& note : source.notes()) context.Say(note);
  if (!ring.ok()) {
    context.Say(absl::StrCat("no node has told the settings of the buckets (",
                             absl::StatusCodeToString(ring.status().code()), "), so the default limits were checked"));
  }
  context.Say(absl::StrCat("would import ", preview.records, preview.records == 1 ? " record; " : " records; ",
                           preview.failed, " would fail",
                           preview.expired == 0 ? "" : absl::StrCat(", ", preview.expired, " have expired"),
                           ". Nothing was written"));
  return preview.failed == 0 ? ExitCode::kOk : ExitCode::kError;
}

}  // namespace henge::cli
