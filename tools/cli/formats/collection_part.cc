#include "tools/cli/formats/collection_part.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "tools/cli/output/encoding.h"

namespace henge::cli {
namespace {

constexpr size_t kBadWordShownBytesMax = 40;

template <class... Pieces>
absl::Status BadPart(const Pieces&... pieces) {
  return absl::InvalidArgumentError(absl::StrCat(pieces...));
}

absl::Status BadSection(Section section) {
  return BadPart("\"", kSectionForms[section].name, "\" must be a list of at least one ",
                 kSectionForms[section].example);
}

char ColumnOf(Section section, size_t i) {
  const std::string_view columns = kSectionForms[section].columns;
  if (i < columns.size()) return columns[i];
  return section == kHashFields ? 't' : 'b';
}

template <class Number>
bool ParseWholeWord(std::string_view word, Number* number) {
  if (word.starts_with('+')) word.remove_prefix(1);
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), *number);
  return error == std::errc() && end == word.data() + word.size();
}

std::optional<std::string> ShortestSpelling(char column, const std::string& word) {
  if (column == 'i') {
    const std::optional<EntryId> id = ParseEntryId(word);
    return id.has_value() ? std::optional(absl::StrCat(id->first, "-", id->second)) : std::nullopt;
  }
  if (column == 's') {
    double score = 0;
    if (!ParseWholeWord(word, &score) || std::isnan(score)) return std::nullopt;
    char digits[32];
    return std::string(digits, std::to_chars(digits, std::end(digits), score).ptr);
  }
  int64_t number = 0;
  if (!ParseWholeWord(word, &number) || number < (column == 'r' ? -1 : 0)) return std::nullopt;
  return absl::StrCat(number);
}

absl::StatusOr<MemberRow> ParseMemberRow(Section section, const Json& json, bool encoded) {
  if (kSectionForms[section].columns.size() == 1 ? !json.is_string() : !json.is_array()) return BadSection(section);
  MemberRow row;
  // A row of one word is a plain JSON string instead of a list. This loop handles both, because iterating over a JSON
  // string yields the string itself.
  for (const Json& word : json) {
    const bool is_bytes = ColumnOf(section, row.size()) == 'b';
    if (!word.is_string() && (is_bytes || !word.is_number())) return BadSection(section);
    row.push_back(word.is_string() ? word.get<std::string>() : word.dump());
    if (!encoded || !is_bytes) continue;
    absl::StatusOr<std::string> bytes = FromBase64(row.back());
    if (!bytes.ok()) return BadPart("\"", kSectionForms[section].name, "_b64\" has a string that is not base64");
    row.back() = *std::move(bytes);
  }
  HENGE_RETURN_IF_ERROR(NormalizeRow(section, &row));
  return row;
}

absl::Status TakeSection(Section section, Json& line, CollectionPart* part) {
  const std::string plain = kSectionForms[section].name;
  const bool encoded = line.contains(plain + "_b64");
  const std::string name = encoded ? plain + "_b64" : plain;
  if (!line.contains(name)) return absl::OkStatus();
  if (encoded && line.contains(plain)) return BadPart("it has both \"", plain, "\" and \"", name, "\": leave one out");
  part->type = kSectionForms[section].type;
  if (line.value("type", Json()) != part->type) {
    return BadPart(R"("type" must be ")", part->type, "\" in a record with ", plain);
  }
  const Json& rows = line[name];
  if (!rows.is_array() || rows.empty()) return BadSection(section);
  for (const Json& json : rows) {
    HENGE_ASSIGN_OR_RETURN(MemberRow row, ParseMemberRow(section, json, encoded));
    part->sections[section].push_back(std::move(row));
  }
  line.erase(name);
  return absl::OkStatus();
}

// Rejects an exported piece of a stream if one of the commands that import it would fail. A Redis transaction continues
// after a failed command, so the import would leave an incomplete stream.
absl::Status CheckStreamPart(const CollectionPart& part) {
  EntryId last;
  for (const MemberRow& entry : part.sections[kStreamEntries]) {
    const EntryId id = *ParseEntryId(entry[0]);
    if (id <= std::exchange(last, id)) return BadPart("the ids must ascend from 0-1 on, and ", entry[0], " doesn't");
  }
  for (const MemberRow& state : part.sections[kStreamState]) {
    if (*ParseEntryId(state[0]) < std::max(last, *ParseEntryId(state[2])) ||
        std::stoull(state[1]) < part.sections[kStreamEntries].size()) {
      return BadPart("\"state\" must cover all entries with its last id and its count");
    }
  }
  if (part.number > 1) return absl::OkStatus();
  std::set<std::string_view> groups;
  for (const MemberRow& group : part.sections[kStreamGroups]) groups.insert(group[0]);
  for (const Section section : {kStreamConsumers, kStreamPending}) {
    for (const MemberRow& row : part.sections[section]) {
      if (!groups.contains(row[0])) return BadPart("\"groups\" lacks '", OneLine(row[0], kBadWordShownBytesMax), "'");
    }
  }
  return absl::OkStatus();
}

}  // namespace

uint64_t CollectionPart::Bytes() const {
  uint64_t bytes = 0;
  for (const std::vector<MemberRow>& rows : sections) {
    for (const MemberRow& row : rows) {
      for (const std::string& word : row) bytes += word.size();
    }
  }
  return bytes;
}

std::string CollectionPart::Text() const {
  std::vector<std::string> texts;
  for (size_t section = 0; section <= kStreamEntries; ++section) {
    for (const MemberRow& row : sections[section]) texts.push_back(absl::StrJoin(row, row.size() == 2 ? ": " : " "));
  }
  for (const MemberRow& piece : sections[kStringPieces]) texts.push_back(absl::StrJoin(piece, ": "));
  return absl::StrCat("{", absl::StrJoin(texts, ", "), more ? ", ...}" : "}");
}

bool IsCollectionType(std::string_view type) {
  return type != "string" && std::ranges::count(kSectionForms, type, &SectionForm::type) > 0;
}

bool IsSectionName(std::string_view name) {
  if (name.ends_with("_b64")) name = name.substr(0, name.rfind('_'));
  return std::ranges::any_of(kSectionForms, [name](const SectionForm& form) { return form.name == name; });
}

std::optional<EntryId> ParseEntryId(std::string_view text) {
  const size_t dash = text.find('-');
  EntryId id;
  if (dash == std::string_view::npos || !ParseWholeWord(text.substr(0, dash), &id.first)) return std::nullopt;
  return ParseWholeWord(text.substr(dash + 1), &id.second) ? std::optional(id) : std::nullopt;
}

absl::Status NormalizeRow(Section section, MemberRow* row) {
  const std::string_view columns = kSectionForms[section].columns;
  const bool repeats = section == kStreamEntries && row->size() > columns.size() && row->size() % 2 == 1;
  const bool expires = section == kHashFields && row->size() == columns.size() + 1;
  if (row->size() != columns.size() && !repeats && !expires) return BadSection(section);
  for (size_t i = 0; i < row->size(); ++i) {
    const char column = ColumnOf(section, i);
    if (column == 'b') continue;
    std::optional<std::string> word = ShortestSpelling(column, (*row)[i]);
    if (!word.has_value()) {
      const char* wanted = column == 'i' ? "id such as 5-0" : column == 's' ? "score" : "whole number from 0";
      return BadPart("'", OneLine((*row)[i], kBadWordShownBytesMax), "' in \"", kSectionForms[section].name,
                     "\" is no ", wanted);
    }
    (*row)[i] = *std::move(word);
  }
  if (expires && row->back() == "0") row->pop_back();
  return absl::OkStatus();
}

absl::Status CheckTypedValue(std::string_view value) {
  if (value.size() <= kTypedValueBytesMax) return absl::OkStatus();
  return BadPart("the value has ", value.size(), " bytes, the limit is ", kTypedValueBytesMax,
                 ": split it over several keys");
}

absl::Status CheckPartSizes(const CollectionPart& part) {
  for (const std::vector<MemberRow>& rows : part.sections) {
    for (const MemberRow& row : rows) {
      for (const std::string& word : row) HENGE_RETURN_IF_ERROR(CheckTypedValue(word));
    }
  }
  for (const MemberRow& entry : part.sections[kStreamEntries]) {
    size_t bytes = 0;
    for (size_t i = 1; i < entry.size(); ++i) bytes += VarintSize(entry[i].size()) + entry[i].size();
    if (bytes > kTypedValueBytesMax)
      return BadPart("the entry ", entry[0], " has over ", HumanBytes(kTypedValueBytesMax));
  }
  for (const MemberRow& piece : part.sections[kStringPieces]) {
    if (std::stoull(piece[0]) + piece[1].size() <= kPiecedTextBytesMax) continue;
    return BadPart("the piece at ", piece[0], " ends beyond ", HumanBytes(kPiecedTextBytesMax));
  }
  if (part.Bytes() <= kTypedValueBytesMax + kValueBytesMax) return absl::OkStatus();
  return BadPart("a ", part.type, " of ", HumanBytes(part.Bytes()), " is too large for one line: divide it into parts");
}

void SetCollectionPart(const CollectionPart& part, Json& line) {
  line["type"] = part.type;
  if (!part.is_whole()) line["part"] = part.number;
  if (part.more) line["more"] = true;
  for (size_t section = 0; section < kSectionCount; ++section) {
    const std::vector<MemberRow>& rows = part.sections[section];
    if (rows.empty()) continue;
    const bool text = std::ranges::all_of(rows, [](const MemberRow& row) { return std::ranges::all_of(row, IsUtf8); });
    Json& list = line[absl::StrCat(kSectionForms[section].name, text ? "" : "_b64")];
    for (const MemberRow& row : rows) {
      Json& words = row.size() == 1 ? list : list.emplace_back();
      for (size_t i = 0; i < row.size(); ++i) {
        words.push_back(text || ColumnOf(static_cast<Section>(section), i) != 'b' ? row[i] : Base64(row[i]));
      }
    }
  }
}

absl::StatusOr<CollectionPart> TakeCollectionPart(Json& line) {
  const Json number = line.value("part", Json(1U)), more = line.value("more", Json(false));
  if (!number.is_number_integer() || number.get<int64_t>() < 1)
    return BadPart("\"part\" must be a whole number from 1");
  if (!more.is_boolean()) return BadPart("\"more\" must be true or false");
  CollectionPart part{.number = number.get<uint64_t>(), .more = more.get<bool>()};
  for (size_t section = 0; section < kSectionCount; ++section) {
    HENGE_RETURN_IF_ERROR(TakeSection(static_cast<Section>(section), line, &part));
  }
  if (part.type.empty()) return BadPart("it has none of the key's members, as in a scan: make the file with export");
  HENGE_RETURN_IF_ERROR(CheckStreamPart(part));
  for (const char* name : {"type", "part", "more"}) line.erase(name);
  return part;
}

}  // namespace henge::cli
