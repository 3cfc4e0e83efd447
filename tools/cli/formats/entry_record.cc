#include "tools/cli/formats/entry_record.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr size_t kFieldsShownMax = 8;

absl::Status LacksField(const DocumentValue& entry, const std::string& what, const char* flag) {
  std::string fields;
  for (size_t i = 0; i < std::min(entry.items.size(), kFieldsShownMax); ++i) {
    absl::StrAppend(&fields, i == 0 ? "" : ", ", Cited(entry.items[i].name));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("it has no field ", what, ", but ", fields.empty() ? "none" : fields, ": choose one with ", flag));
}

// Decodes the Base64 field `name`. A missing or null field is an empty value, since Consul and etcd write it so.
absl::StatusOr<std::string> DecodedField(const DocumentValue& entry, const char* name) {
  const DocumentValue* field = entry.Find(name);
  if (field == nullptr || field->kind == DocumentValue::Kind::kNull) return "";
  absl::StatusOr<std::string> bytes = FromBase64(field->text);
  if (bytes.ok() && field->kind == DocumentValue::Kind::kText) return bytes;
  return absl::InvalidArgumentError(absl::StrCat("\"", name, "\" is not Base64: for plain text use --format json"));
}

bool HasNonZero(const DocumentValue& entry, const char* name) {
  const DocumentValue* field = entry.Find(name);
  return field != nullptr && field->is_scalar() && field->text != "0" && !field->text.empty();
}

absl::StatusOr<ImportRecord> RecordOfOtherStore(const Reading& reading, const DocumentValue& entry) {
  const DocumentValue* key = entry.Find("key");
  if (key == nullptr || !key->is_scalar()) {
    return absl::InvalidArgumentError(absl::StrCat("it has no \"key\", so it is not of ", FormatName(reading.format),
                                                   ": name the file's format with --format"));
  }
  HENGE_ASSIGN_OR_RETURN(std::string value, DecodedField(entry, "value"));
  if (HasNonZero(entry, "flags")) reading.notes.Count("key has", "keys have", "flags of Consul, which are not kept");
  if (HasNonZero(entry, "lease")) reading.notes.Count("key has", "keys have", "a lease of etcd, which is not kept");
  if (reading.format == FileFormat::kConsul) return PlainRecord(key->text, std::move(value));
  HENGE_ASSIGN_OR_RETURN(std::string decoded, DecodedField(entry, "key"));
  return PlainRecord(std::move(decoded), std::move(value));
}

absl::StatusOr<ImportRecord> RecordOfColumns(const ReadOptions& options, const DocumentValue& entry) {
  // If an entry has only two fields and --key-column names one of them, the other field is the value. The same holds in
  // reverse for --value-column.
  const auto find = [&entry](const std::string& named, const char* usual, const std::string& other) {
    const DocumentValue* field = entry.Find(named.empty() ? usual : named);
    if (field != nullptr || !named.empty() || entry.items.size() != 2 || entry.Find(other) == nullptr) return field;
    return &entry.items[entry.items[0].name == other ? 1 : 0];
  };
  const auto wanted = [](const std::string& named, const char* usual) { return Cited(named.empty() ? usual : named); };
  const DocumentValue* key = find(options.key_column, "key", options.value_column);
  const DocumentValue* value = find(options.value_column, "value", options.key_column);
  if (key == nullptr) return LacksField(entry, wanted(options.key_column, "key"), "--key-column");
  if (value == nullptr) return LacksField(entry, wanted(options.value_column, "value"), "--value-column");
  if (!key->is_scalar())
    return absl::InvalidArgumentError(absl::StrCat(Cited(key->name), " must be a text or a number"));
  if (value->kind == DocumentValue::Kind::kNull) {
    return absl::InvalidArgumentError(absl::StrCat(Cited(value->name), " is null: write \"\" for an empty value"));
  }
  return PlainRecord(key->text, TextOfValue(*value));
}

}  // namespace

absl::StatusOr<ImportRecord> RecordOfEntry(const Reading& reading, DocumentValue entry) {
  if (entry.kind != DocumentValue::Kind::kObject) {
    return absl::InvalidArgumentError("it is not an object: each entry of a list needs a \"key\" and a \"value\"");
  }
  if (reading.options.names_columns()) return RecordOfColumns(reading.options, entry);
  DocumentValue lower{.kind = entry.kind};
  for (const DocumentValue& field : entry.items) lower.items.push_back({.name = absl::AsciiStrToLower(field.name)});
  const bool other_store = reading.format == FileFormat::kConsul || reading.format == FileFormat::kEtcd;
  const bool keyed = lower.Find("key") != nullptr || lower.Find("key_b64") != nullptr;
  if (!other_store && !keyed && (entry.Find("bucket") == nullptr || entry.Find("conflict") == nullptr)) {
    return LacksField(entry, "'key'", "--key-column, and another with --value-column");
  }
  for (size_t i = 0; i < entry.items.size(); ++i) entry.items[i].name = std::move(lower.items[i].name);
  if (other_store) return RecordOfOtherStore(reading, entry);
  if (entry.items.size() == 2 && entry.Find("key") != nullptr && entry.Find("value") != nullptr) {
    return RecordOfColumns(reading.options, entry);
  }
  return ParseJsonLine(TextOfValue(std::move(entry)));
}

}  // namespace henge::cli
