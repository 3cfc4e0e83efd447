#include "tools/cli/formats/export_line.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/limits.h"
#include "core/base/nearest_name.h"
#include "core/base/status_macros.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/key_events.h"
#include "core/model/ring/tablet_map.h"
#include "core/model/tablets/tablet_choice.h"
#include "tools/cli/formats/reading.h"
#include "tools/cli/output/encoding.h"
#include "tools/cli/output/json.h"

namespace henge::cli {
namespace {

// How BucketLine begins.
constexpr char kBucketStart[] = R"({"bucket":)";

constexpr size_t kNameShownBytesMax = 64;
// No export is so old, and any time of our days in seconds is less.
constexpr int64_t kEndOf1970Ms = int64_t{365} * 86'400'000;

absl::Status Wrong(const std::string& why) { return absl::InvalidArgumentError(why); }

// The bytes of `name` or `name`_b64. The object must have exactly one of them.
absl::StatusOr<std::string> GetBytes(const Json& object, const std::string& name) {
  bool plain = object.contains(name), encoded = object.contains(name + "_b64");
  if (plain == encoded) {
    return Wrong(plain ? absl::StrCat("it has both \"", name, "\" and \"", name, "_b64\": leave one out")
                       : absl::StrCat("\"", name, "\" is missing"));
  }
  std::string field = plain ? name : name + "_b64";
  const Json& value = object[field];
  if (!value.is_string()) return Wrong(absl::StrCat("\"", field, "\" must be a string"));
  if (plain) return value.get<std::string>();
  auto bytes = FromBase64(value.get<std::string>());
  if (!bytes.ok()) return Wrong(absl::StrCat("\"", field, "\" is not base64"));
  return bytes;
}

absl::Status CheckFields(const Json& object, const std::vector<std::string>& known) {
  for (const auto& [name, value] : object.items()) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    std::string near = NearestName(name, known);
    return Wrong(absl::StrCat("unknown field \"", OneLine(name, kNameShownBytesMax), "\"",
                              near.empty() ? ": choose the fields with --key-column and --value-column"
                                           : absl::StrCat("; did you mean \"", near, "\"?")));
  }
  return absl::OkStatus();
}

// Programs that copy a file may write a whole number as 0.0 or as text. None for anything else.
std::optional<int64_t> WholeNumber(const Json& json) {
  int64_t number = 0;
  if (json.is_string() && absl::SimpleAtoi(json.get_ref<const std::string&>(), &number)) return number;
  if (json.is_number_unsigned()) return static_cast<int64_t>(std::min<uint64_t>(json.get<uint64_t>(), INT64_MAX));
  if (json.is_number_integer()) return json.get<int64_t>();
  if (!json.is_number_float() || std::abs(json.get<double>()) > kExactInDoubles) return std::nullopt;
  number = static_cast<int64_t>(json.get<double>());
  return static_cast<double>(number) == json.get<double>() ? std::optional(number) : std::nullopt;
}

absl::Status AddExpiry(const Json& object, ImportRecord* record) {
  const auto expiry = object.find("expires_at_ms");
  const bool absent = expiry == object.end() || expiry->is_null();
  if (absent && object.contains("time_left_ms")) {
    return Wrong("it has \"time_left_ms\" without \"expires_at_ms\", which says when the value expires");
  }
  if (absent) {
    record->expires_at_ms.emplace_back();
    return absl::OkStatus();
  }
  record->expires_at_ms.push_back(WholeNumber(*expiry));
  if (!record->expires_at_ms.back().has_value()) return Wrong("\"expires_at_ms\" must be a whole number");
  return CheckImportedExpiry(*record->expires_at_ms.back());
}

// One version: its value, and when it expires.
absl::Status AddVersion(const Json& object, ImportRecord* record) {
  HENGE_ASSIGN_OR_RETURN(auto value, GetBytes(object, "value"));
  record->values.push_back(std::move(value));
  return AddExpiry(object, record);
}

bool IsOfCollection(const Json& json) {
  if (json.contains("value") && !json.contains("type")) return false;
  for (const auto& [name, value] : json.items()) {
    if (IsSectionName(name)) return true;
  }
  return json.contains("members_omitted");
}

absl::StatusOr<ImportRecord> ParseCollection(Json& json) {
  if (json.contains("part")) json["part"] = WholeNumber(json["part"]).value_or(0);
  ImportRecord record;
  HENGE_ASSIGN_OR_RETURN(record.collection, TakeCollectionPart(json));
  HENGE_RETURN_IF_ERROR(CheckFields(json, {"key", "key_b64", "expires_at_ms", "time_left_ms", "context"}));
  HENGE_ASSIGN_OR_RETURN(record.key, GetBytes(json, "key"));
  HENGE_RETURN_IF_ERROR(AddExpiry(json, &record));
  return record;
}

absl::Status AddSiblings(const Json& list, ImportRecord* record) {
  if (!list.is_array() || list.empty()) return Wrong("\"siblings\" must be a list of at least one version");
  for (const Json& entry : list) {
    if (!entry.is_object()) return Wrong("a version in \"siblings\" must be an object");
    HENGE_RETURN_IF_ERROR(CheckFields(entry, {"value", "value_b64", "expires_at_ms", "time_left_ms"}));
    HENGE_RETURN_IF_ERROR(AddVersion(entry, record));
  }
  return absl::OkStatus();
}

// The parser needs many times the memory of its input. So it gets no line that can't be a record.
bool FitsRecord(std::string_view line) {
  constexpr size_t kPartsMax = 16 * kSiblingsMax * kReplicasMax;
  constexpr size_t kTokenBytesMax = kTypedValueBytesMax / 2 * 3;  // room for Base64
  // A collection has many parts, but all of them in lists.
  const size_t parts_max = line.find("\"type\"") == std::string_view::npos ? kPartsMax : 3 * kImportedFieldsMax;
  size_t parts = 0, members = 0, bytes = 0, token_bytes = 0, depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (++token_bytes > kTokenBytesMax || ++bytes > 2 * kClientFrameBytesMax) return false;
    if (c == '"') in_string = !in_string;
    if (!in_string && (c == ':' || c == '{') && ++members > 2 * kPartsMax) return false;
    if (in_string) {
      if (c != '\\') continue;
      i += line.substr(i).starts_with("\\u00") ? 5 : 1;  // an escape counts as the byte that it stands for
    } else if (c == ',' || c == '[' || c == '{') {
      token_bytes = 0;
      if (++parts > parts_max || (c != ',' && ++depth > kDocumentDepthMax)) return false;
    } else if ((c == ']' || c == '}') && depth > 0) {
      --depth;
    }
  }
  return true;
}

// Parses a line. Of a field that is given twice only one counts, and programs differ in which: `repeated` is then its
// name.
Json ParseOnce(const std::string& line, std::string* repeated) {
  constexpr size_t kNamesMax = 16;             // more than any record has
  std::vector<std::vector<std::string>> open;  // the names in the objects that have begun
  const auto watch = [&open, repeated](int, Json::parse_event_t event, Json& parsed) {
    if (event == Json::parse_event_t::object_start) open.emplace_back();
    if (event == Json::parse_event_t::object_end) open.pop_back();
    if (event != Json::parse_event_t::key) return true;
    std::vector<std::string>& names = open.back();
    const auto& name = parsed.get_ref<const std::string&>();
    if (std::find(names.begin(), names.end(), name) != names.end()) *repeated = name;
    if (names.size() < kNamesMax) names.push_back(name);
    return true;
  };
  return Json::parse(line, watch, /*allow_exceptions=*/false);
}

// Why a line that should be an object is none.
absl::Status WhyNoObject(const std::string& line, const Json& json) {
  if (!IsUtf8(line)) return Wrong(kNotUtf8);
  if (absl::StartsWith(absl::StripLeadingAsciiWhitespace(line), "[")) {
    return Wrong("it is a JSON list, where one object a line is expected: if it is the whole file, say --format json");
  }
  if (!json.is_discarded()) return Wrong("it is not a JSON object");
  if (absl::StrContains(line, "\t") && !absl::StrContains(line, "{")) {
    return Wrong("it is not JSON: if the file is tab-separated, say --format tsv");
  }
  if (absl::StrContains(line, ",") && !absl::StrContains(line, "{")) {
    return Wrong("it is not JSON: if the file has columns, say --format csv");
  }
  return Wrong(
      "it is not JSON: each line must hold one whole object. For a document of several lines, say --format json");
}

bool IsQuoted(std::string_view cell) { return cell.size() >= 2 && cell.front() == '"' && cell.back() == '"'; }

absl::StatusOr<std::string> UnescapeCell(std::string_view cell) {
  absl::StatusOr<std::string> bytes = Unescape(cell);
  if (bytes.ok()) return bytes;
  return Wrong(absl::StrCat(bytes.status().message(), "; for a file without escapes, say --format tsv-plain"));
}

// Quotes around a whole column are refused on the way back.
std::string TsvCell(std::string_view bytes) {
  std::string cell = Escape(bytes);
  return IsQuoted(cell) ? absl::StrCat("\\x22", cell.substr(1)) : cell;
}

absl::StatusOr<uint32_t> QuorumIn(const Json& json, const char* name) {
  const auto field = json.find(name);
  constexpr auto kMost = static_cast<uint64_t>(kReplicasMax);
  if (field != json.end() && field->is_number_unsigned() && field->get<uint64_t>() <= kMost) {
    return field->get<uint32_t>();
  }
  return Wrong(absl::StrCat("\"", name, "\" must be a number of replicas, or 0 for a majority"));
}

absl::Status AddTypeSettings(const Json& json, BucketOptions* bucket) {
  if (json.contains("kind") || json.contains("placement")) {
    const Json placement = json.value("placement", Json());
    if (json.value("kind", Json()) != "typed" || (placement != "together" && placement != "spread")) {
      return Wrong(R"("kind" must be "typed", with the "placement" "together" or "spread")");
    }
    bucket->kind = "typed";
    bucket->placement = placement.get<std::string>();
  }
  if (json.value("redis_db", Json()).is_null()) return absl::OkStatus();
  const int64_t number = WholeNumber(json["redis_db"]).value_or(-1);
  if (number < 0 || number >= kRedisDatabases) {
    return Wrong(absl::StrCat("\"redis_db\" must be a number from 0 to ", kRedisDatabases - 1));
  }
  bucket->redis_db = static_cast<int>(number);
  return absl::OkStatus();
}

absl::StatusOr<std::string> TabletsOfLine(const Json& json, bool is_spread) {
  const Json is_automatic = json.value("automatic_tablets", Json(false));
  if (!is_automatic.is_boolean()) return Wrong(R"("automatic_tablets" must be true or false)");
  if (json.value("tablets", Json()).is_null()) return std::string(is_spread ? "per-slot" : "");
  const int64_t count = WholeNumber(json["tablets"]).value_or(0);
  if (is_spread && count >= 1 && std::cmp_less_equal(count, kTabletsOfBucketMax))
    return is_automatic.get<bool>() ? AutomaticTabletsWord(static_cast<size_t>(count)) : absl::StrCat(count);
  return Wrong(absl::StrCat(R"("tablets" needs the "placement" "spread", and must be a number from 1 to )",
                            kTabletsOfBucketMax));
}

absl::StatusOr<uint32_t> KeyEventsIn(const Json& json) {
  const Json letters = json.value("key_events", Json());
  if (letters.is_null()) return 0;
  const auto events = letters.is_string() ? ParseKeyEvents(letters.get<std::string>()) : std::nullopt;
  if (events.has_value()) return *events;
  return Wrong(R"("key_events" must be letters of notify-keyspace-events, such as "Ex")");
}

absl::StatusOr<ImportRecord> ParseBucket(const Json& json) {
  const std::vector<std::string> texts = {"bucket", "conflict", "mode", "durability"};
  for (const std::string& name : texts) {
    if (!json.contains(name) || !json[name].is_string()) return Wrong(absl::StrCat("\"", name, "\" must be a string"));
  }
  HENGE_RETURN_IF_ERROR(
      CheckFields(json, {"bucket", "conflict", "mode", "durability", "read_quorum", "write_quorum", "ttl_ms", "kind",
                         "placement", "tablets", "automatic_tablets", "redis_db", "key_events"}));
  BucketOptions bucket{.name = json["bucket"].get<std::string>(),
                       .conflict = json["conflict"].get<std::string>(),
                       .mode = json["mode"].get<std::string>(),
                       .durability = json["durability"].get<std::string>()};
  HENGE_ASSIGN_OR_RETURN(bucket.read_quorum, QuorumIn(json, "read_quorum"));
  HENGE_ASSIGN_OR_RETURN(bucket.write_quorum, QuorumIn(json, "write_quorum"));
  const auto ttl = json.find("ttl_ms");
  if (ttl == json.end() || !ttl->is_number_unsigned()) return Wrong("\"ttl_ms\" must be a whole number from 0");
  bucket.ttl = Millis(ttl->get<int64_t>());
  HENGE_RETURN_IF_ERROR(AddTypeSettings(json, &bucket));
  HENGE_ASSIGN_OR_RETURN(bucket.tablets, TabletsOfLine(json, bucket.placement == "spread"));
  ImportRecord record;
  record.bucket = std::move(bucket);
  HENGE_ASSIGN_OR_RETURN(record.key_events, KeyEventsIn(json));
  return record;
}

absl::Status NoBucket(const absl::Status& why) {
  return absl::DataLossError(absl::StrCat("it should name the bucket of the records after it: ", why.message()));
}

void SetExpiry(const ScanItem& item, size_t i, Json& object) {
  object["expires_at_ms"] = UnixMillis(item.expires_at(i));
  if (const auto left = item.time_left(i); left.has_value()) object["time_left_ms"] = left->count();
}

void SetVersion(const ScanItem& item, size_t i, Json& object) {
  SetBytes(object, "value", item.values[i]);
  SetExpiry(item, i, object);
}

void SetHash(const ScanItem& item, Json& object) {
  CollectionPart hash{.type = "hash"};
  for (const auto& [name, value] : item.fields) hash.sections[kHashFields].push_back({name, value});
  SetCollectionPart(hash, object);
  SetExpiry(item, 0, object);
}

}  // namespace

std::string HashText(const HashPairs& fields) {
  return absl::StrCat("{", absl::StrJoin(fields, ", ", absl::PairFormatter(": ")), "}");
}

absl::Status CheckValueSizes(const ImportRecord& record, bool typed) {
  for (const std::string& value : record.values)
    HENGE_RETURN_IF_ERROR(typed ? CheckTypedValue(value) : CheckValue(value));
  return record.collection.has_value() ? CheckPartSizes(*record.collection) : absl::OkStatus();
}

uint64_t ValueBytes(const ScanItem& item) {
  uint64_t bytes = 0;
  for (const std::string& value : item.values) bytes += value.size();
  for (const auto& [name, value] : item.fields) bytes += name.size() + value.size();
  return bytes;
}

uint64_t ValueBytes(const ImportRecord& record) {
  uint64_t bytes = record.collection.has_value() ? record.collection->Bytes() : 0;
  for (const std::string& value : record.values) bytes += value.size();
  return bytes;
}

absl::Status CheckImportedExpiry(int64_t expires_at_ms) {
  if (expires_at_ms <= 0 || expires_at_ms >= kEndOf1970Ms) return CheckExpiresAt(expires_at_ms);
  return Wrong(absl::StrCat("the expiry ", expires_at_ms,
                            " is in 1970, so this looks like seconds: write milliseconds ",
                            "since 1970, such as 1900000000000"));
}

std::string ExportLine(const ScanItem& item, bool with_context) {
  Json json;
  SetBytes(json, "key", item.key);
  if (item.members_omitted) {
    json["type"] = item.type;
    json["members_omitted"] = true;
    SetExpiry(item, 0, json);
  } else if (!item.fields.empty()) {
    SetHash(item, json);
  } else if (item.values.size() == 1) {
    SetVersion(item, 0, json);
  } else {
    json["siblings"] = Json::array();
    for (size_t i = 0; i < item.values.size(); ++i) SetVersion(item, i, json["siblings"].emplace_back());
  }
  if (with_context) json["context"] = Base64(item.context);
  return OneLineJson(json);
}

std::string ExportLine(const ScanItem& item, const CollectionPart& part) {
  Json json;
  SetBytes(json, "key", item.key);
  SetCollectionPart(part, json);
  SetExpiry(item, 0, json);
  return OneLineJson(std::move(json));
}

std::string BucketLine(const BucketView& bucket, uint32_t key_events) {
  Json json = {{"bucket", bucket.name},
               {"conflict", bucket.conflict},
               {"read_quorum", bucket.read_quorum},
               {"write_quorum", bucket.write_quorum},
               {"mode", bucket.mode},
               {"durability", bucket.durability},
               {"ttl_ms", static_cast<uint64_t>(bucket.ttl.count())}};
  if (!bucket.placement.empty()) json.update({{"kind", bucket.kind}, {"placement", bucket.placement}});
  if (uint32_t count = 0; absl::SimpleAtoi(bucket.tablets, &count)) json["tablets"] = count;
  if (bucket.automatic_tablets) json["automatic_tablets"] = true;
  if (bucket.redis_db.has_value()) json["redis_db"] = *bucket.redis_db;
  if (key_events != 0) json["key_events"] = FormatKeyEvents(key_events);
  return OneLineJson(json);
}

absl::StatusOr<ImportRecord> ParseJsonLine(const std::string& line) {
  if (!FitsRecord(line)) return Wrong("it is larger or nested more deeply than any record can be");
  std::string repeated;
  Json json = ParseOnce(line, &repeated);
  if (!json.is_object()) {
    const absl::Status why = WhyNoObject(line, json);
    return absl::StartsWith(line, kBucketStart) ? NoBucket(why) : why;
  }
  if (!repeated.empty()) return Wrong(absl::StrCat("it has \"", repeated, "\" twice: leave one out"));
  if (json.contains("ok") && json.contains("message")) {
    return Wrong("the export that wrote this file failed here: export again, or go on from the cursor on this line");
  }
  if (json.contains("bucket") && !json.contains("key") && !json.contains("key_b64")) {
    absl::StatusOr<ImportRecord> bucket = ParseBucket(json);
    if (!bucket.ok()) return NoBucket(bucket.status());
    return bucket;
  }
  if (IsOfCollection(json)) return ParseCollection(json);
  HENGE_RETURN_IF_ERROR(CheckFields(
      json, {"key", "key_b64", "value", "value_b64", "expires_at_ms", "time_left_ms", "siblings", "context"}));
  ImportRecord record;
  HENGE_ASSIGN_OR_RETURN(record.key, GetBytes(json, "key"));
  if (json.contains("context")) {
    const Json& context = json["context"];
    auto bytes = context.is_string() ? FromBase64(context.get<std::string>()) : Wrong("");
    if (!bytes.ok()) return Wrong("\"context\" is not base64");
    record.context = *std::move(bytes);
  }
  if (json.contains("siblings")) {
    if (json.contains("value") || json.contains("value_b64")) return Wrong("it has both a value and \"siblings\"");
    HENGE_RETURN_IF_ERROR(AddSiblings(json["siblings"], &record));
  } else {
    HENGE_RETURN_IF_ERROR(AddVersion(json, &record));
  }
  return record;
}

absl::StatusOr<ImportRecord> ParseTsvLine(const std::string& line) {
  if (!IsUtf8(line)) {
    return Wrong(absl::StrCat(kNotUtf8, ", or write such a byte as \\xHH"));
  }
  const size_t tab = line.find('\t');
  if (tab == std::string::npos) {
    return Wrong(absl::StrCat("there is no tab between key and value",
                              absl::StartsWith(line, "{\"")
                                  ? ": if the lines are JSON, say --format jsonl"
                                  : ": if a spreadsheet has saved the file, say --format csv"));
  }
  const std::string_view cells[] = {std::string_view(line).substr(0, tab), std::string_view(line).substr(tab + 1)};
  if (cells[1].find('\t') != std::string_view::npos) {
    return Wrong("it has more than two columns: write a tab that belongs to the value as \\t, or say --format csv");
  }
  if (IsQuoted(cells[0]) || IsQuoted(cells[1])) {
    return Wrong(
        "it has a column in quotes: say --format csv if a spreadsheet has added them, or --format tsv-plain if they "
        "belong to the text, or write such a quote as \\x22");
  }
  HENGE_ASSIGN_OR_RETURN(auto key, UnescapeCell(cells[0]));
  HENGE_ASSIGN_OR_RETURN(auto value, UnescapeCell(cells[1]));
  return ImportRecord{
      .key = std::move(key), .values = {std::move(value)}, .expires_at_ms = {std::nullopt}, .context = {}};
}

std::string TsvLine(std::string_view key, std::string_view value) {
  std::string line = absl::StrCat(TsvCell(key), "\t", TsvCell(value));
  // The first letter by its number: the line is a record.
  return IsTsvHeading(line) ? absl::StrCat("\\x", absl::Hex(line[0]), line.substr(1)) : line;
}

bool IsTsvHeading(const std::string& line) { return absl::EqualsIgnoreCase(line, "key\tvalue"); }

}  // namespace henge::cli
