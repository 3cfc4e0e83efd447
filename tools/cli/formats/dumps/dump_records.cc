#include "tools/cli/formats/dumps/dump_records.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/part_spool.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

static_assert(static_cast<int>(RdbSection::kField) == kHashFields &&
              static_cast<int>(RdbSection::kItem) == kListItems &&
              static_cast<int>(RdbSection::kPending) == kStreamPending);

// Buffers the rows of one key until the key is known to be complete.
class RdbKey {
 public:
  RdbKey(const std::string& key, int64_t now_ms) : key_(key), now_ms_(now_ms) {}

  void Add(RdbSection section, RdbRow row) {
    if (!refusal_.ok()) return;
    if (section == RdbSection::kString) {
      if (row[0].size() > kValueBytesMax) {
        refusal_ = SplitString(key_, row[0], count_);
      } else {
        lines_ = 1;
      }
      if (row[0].size() > kTypedValueBytesMax) {
        refusal_.Update(SplitString(key_, row[0], keep_));
      } else {
        text_ = std::move(row[0]);
      }
      return;
    }
    if (section == RdbSection::kConsumer) row.resize(2);
    if (section == RdbSection::kEntry) entries_.push_back(RdbStreamId::Parse(row[0]));
    const auto own = static_cast<Section>(section);
    if (!splitter_.has_value()) splitter_.emplace(key_, std::string(kSectionForms[own].type), keep_);
    if (IsLeftOut(section, row)) {
      refusal_ = counter_.Add(own, std::move(row));
      return;
    }
    refusal_ = NormalizeRow(own, &row);
    if (refusal_.ok()) refusal_ = counter_.Add(own, row);
    if (refusal_.ok()) refusal_ = splitter_->Add(own, std::move(row));
  }

  // Ends the key. Returns why it can't be imported, or OK.
  absl::Status End() {
    if (refusal_.ok() && splitter_.has_value()) refusal_ = splitter_->End().status();
    if (refusal_.ok()) refusal_ = counter_.End().status();
    return refusal_;
  }

  // Returns how many lines the key would have in an export, counting rows that are left out. Valid after End().
  uint64_t lines() const { return lines_; }

  // Passes the key's records to `to`. An empty collection yields no record, since Redis leaves it out too.
  absl::Status Pass(int64_t expires_at_ms, const std::function<absl::Status(ImportRecord)>& to) {
    ImportRecord record;
    record.key = key_;
    record.expires_at_ms.emplace_back(expires_at_ms);
    if (text_.has_value()) {
      record.values.push_back(*std::move(text_));
      return to(std::move(record));
    }
    return parts_.Replay([&](CollectionPart part) {
      ImportRecord with_part = record;
      with_part.collection = std::move(part);
      return to(std::move(with_part));
    });
  }

 private:
  bool IsLeftOut(RdbSection section, const RdbRow& row) const {
    if (section == RdbSection::kField) return row.size() > 2 && std::stoll(row[2]) <= now_ms_;
    // No command can add a deleted stream entry to a consumer group's pending list. So the import skips such a row, and
    // `henge verify` must not look for it.
    return section == RdbSection::kPending && !std::ranges::binary_search(entries_, RdbStreamId::Parse(row[2]));
  }

  const std::string& key_;
  const int64_t now_ms_;
  std::optional<std::string> text_;
  std::vector<RdbStreamId> entries_;  // The ids of the stream's entries, in ascending order.
  PartSpool parts_;
  const PartSink keep_ = parts_.sink();
  std::optional<PartSplitter> splitter_;
  uint64_t lines_ = 0;
  const PartSink count_ = [this](const CollectionPart& /*part*/) {
    ++lines_;
    return absl::OkStatus();
  };
  PartSplitter counter_{key_, /*type=*/"", count_};
  absl::Status refusal_;
};

}  // namespace

DumpRecords::DumpRecords(const ReadOptions& options, const RecordSink& sink)
    : options_(options), sink_(sink), now_ms_(absl::ToUnixMillis(absl::Now())) {}

absl::Status DumpRecords::Add(const DumpedKey& key, RowSource rows, std::optional<uint64_t> offset) {
  const bool wanted = options_.redis_db.value_or(key.database) == key.database;
  RdbKey value(key.name, now_ms_);
  absl::Status refusal = rows([&](RdbSection section, RdbRow row) {
    if (wanted) value.Add(section, std::move(row));
  });
  if (absl::IsDataLoss(refusal)) return refusal;
  if (!wanted) return absl::OkStatus();
  refusal.Update(value.End());
  if (std::exchange(told_database_, key.database) != key.database) {
    HENGE_RETURN_IF_ERROR(sink_(++number_, StartOfDatabase(key.database)));
  }
  number_ += refusal.ok() ? value.lines() : 1;
  if (refusal.ok()) {
    return value.Pass(key.expires_at_ms, [this](ImportRecord record) { return sink_(number_, std::move(record)); });
  }
  const std::string place = offset.has_value() ? absl::StrCat(", offset ", *offset) : "";
  return sink_(number_, absl::InvalidArgumentError(absl::StrCat("key ", Cited(key.name), place, ": ",
                                                                Escape(std::string(refusal.message())))));
}

}  // namespace henge::cli
