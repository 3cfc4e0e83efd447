#include "tools/cli/formats/document.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "tools/cli/formats/entry_record.h"

namespace henge::cli {
namespace {

using Kind = DocumentValue::Kind;

bool HoldsObject(const DocumentValue& value) {
  return value.kind == Kind::kObject || std::ranges::any_of(value.items, HoldsObject);
}

}  // namespace

bool Document::wants_name() const {
  return !open_.empty() && open_.back().value.kind == Kind::kObject && !name_.has_value();
}

DocumentValue* Document::innermost() { return open_.back().has_entries ? nullptr : &open_.back().value; }

absl::Status Document::Refuse(const std::string& why) const {
  return absl::FailedPreconditionError(absl::StrCat("entry ", entries_ + 1, ": ", why));
}

absl::Status Document::Reserve(const DocumentSize& size) {
  held_.values += size.values;
  held_.bytes += size.bytes + name_.value_or("").size();
  if (open_.size() + size.depth > kDocumentDepthMax) {
    return Refuse(absl::StrCat("it is nested more than ", kDocumentDepthMax, " levels deep, which is the limit"));
  }
  if (held_.values <= kEntryValuesMax && held_.bytes <= kEntryBytesMax) return absl::OkStatus();
  return Refuse(absl::StrCat("it has more than ", kEntryValuesMax, " values or ", kEntryBytesMax >> 20,
                             " MiB, which is the limit: make its parts entries of their own, such as with jq"));
}

absl::Status Document::Open(Kind kind) {
  HENGE_RETURN_IF_ERROR(Reserve({.values = 1, .depth = 1}));
  const FileFormat format = reading_.format;
  const bool of_records = format == FileFormat::kJsonRecords || format == FileFormat::kConsul ||
                          format == FileFormat::kEtcd || reading_.options.names_columns();
  const bool has_entries = open_.empty() ? kind == Kind::kList || !of_records
                                         : format == FileFormat::kEtcd && open_.size() == 1 && name_ == "kvs";
  open_.push_back({{.kind = kind, .name = std::exchange(name_, std::nullopt).value_or("")}, has_entries});
  return absl::OkStatus();
}

absl::Status Document::Add(DocumentValue value) {
  if (open_.empty()) {
    return absl::FailedPreconditionError(
        "the document is a single value, not an object or a list: name the file's format with --format");
  }
  HENGE_RETURN_IF_ERROR(Reserve(SizeOfValue(value)));
  value.name = std::exchange(name_, std::nullopt).value_or("");
  return Place(std::move(value));
}

absl::Status Document::Close() {
  HENGE_CHECK(!open_.empty());
  Level closed = std::move(open_.back());
  open_.pop_back();
  return closed.has_entries ? absl::OkStatus() : Place(std::move(closed.value));
}

absl::Status Document::Place(DocumentValue value) {
  if (!open_.empty() && !open_.back().has_entries) {
    open_.back().value.items.push_back(std::move(value));
    return absl::OkStatus();
  }
  held_ = {};
  if (open_.empty() && reading_.format == FileFormat::kEtcd && value.Find("header") != nullptr) return EndOfEtcd(value);
  if (open_.empty() || open_.back().value.kind == Kind::kList) return TakeEntry(std::move(value));
  // In YAML and TOML, nested names form the key of a setting. In JSON, a nested object may also be the value of one
  // key, so the user must choose.
  if (reading_.format == FileFormat::kJson && !reading_.options.nesting.has_value() && HoldsObject(value)) {
    return Refuse(absl::StrCat(Cited(value.name), " holds an object, which could be one value or several keys: say ",
                               "--nested json for one value, or --nested dots for keys such as a.b"));
  }
  const std::string key = value.name;
  return TakeSetting(key, std::move(value));
}

absl::Status Document::TakeSetting(const std::string& key, DocumentValue value) {
  const Nesting nesting = reading_.options.nesting.value_or(Nesting::kDots);
  if (value.kind == Kind::kNull) {
    reading_.notes.Count("key is null, and was", "keys are null, and were", "left out");
    return absl::OkStatus();
  }
  if (value.kind == Kind::kObject && nesting != Nesting::kJson && !value.items.empty()) {
    for (DocumentValue& member : value.items) {
      const std::string inner = absl::StrCat(key, nesting == Nesting::kDots ? "." : "/", member.name);
      HENGE_RETURN_IF_ERROR(TakeSetting(inner, std::move(member)));
    }
    return absl::OkStatus();
  }
  if (value.kind == Kind::kList && nesting != Nesting::kJson) {
    reading_.notes.Count("list was", "lists were", "read as one value, in JSON");
  }
  return reading_.sink(++entries_, PlainRecord(key, TextOfValue(std::move(value))));
}

absl::Status Document::TakeEntry(DocumentValue entry) {
  any_value_ |= entry.Find("value") != nullptr;
  absl::StatusOr<ImportRecord> record = RecordOfEntry(reading_, std::move(entry));
  // A bad first entry stops the import. So does a bad entry that names a bucket (DATA_LOSS), because the records after
  // it would go into the wrong bucket.
  if (!record.ok() && (entries_ == 0 || absl::IsDataLoss(record.status()))) {
    return Refuse(std::string(record.status().message()));
  }
  return reading_.sink(++entries_, std::move(record));
}

absl::Status Document::EndOfEtcd(const DocumentValue& answer) {
  if (const DocumentValue* more = answer.Find("more"); more != nullptr && more->text == "true") {
    reading_.notes.Add("etcd has more keys than this file holds: get them without --limit");
  }
  if (entries_ > 0 && !any_value_) reading_.notes.Add("all values are empty: was the file made with --keys-only?");
  return absl::OkStatus();
}

}  // namespace henge::cli
