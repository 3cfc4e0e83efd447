// A collection of a typed bucket, or one part of a large collection, as one line of an export holds it
// (docs/reference/export.md). The code does no I/O.
//
// Each member is a row, which is a list of strings (words) such as a hash field's name and value. The rows are grouped
// in sections. A stream has five sections, and every other type has one. A long string is also exported in this form,
// with one row for each piece.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/output/json.h"

namespace henge::cli {

// The sections, in the order in which they are written. The values index kSectionForms.
enum Section : uint8_t {
  kHashFields,
  kSetMembers,
  kMemberScores,
  kListItems,
  kStreamEntries,
  kStreamState,
  kStreamGroups,
  kStreamConsumers,
  kStreamPending,
  kStringPieces,
  kSectionCount
};

struct SectionForm {
  const char* name;
  std::string_view type;
  // One letter for the type of each word in a row: b = bytes, s = score, i = stream id, n = count, r = count or -1, t =
  // Unix milliseconds. A stream entry repeats its last two columns, and a hash field may add its expiry. In JSON, a row
  // of one word is a plain string instead of a list.
  std::string_view columns;
  const char* example;
};

inline constexpr SectionForm kSectionForms[kSectionCount] = {
    {"fields", "hash", "bb", R"(pair of strings: [["name", "value"]])"},
    {"members", "set", "b", R"(string: ["member"])"},
    {"scores", "zset", "bs", R"(member with its score: [["member", "1.5"]])"},
    {"items", "list", "b", R"(string: ["item"])"},
    {"entries", "stream", "ibb", R"(id with its fields: [["5-0", "name", "value"]])"},
    {"state", "stream", "ini", R"(row: [["last id", "entries added", "greatest deleted id"]])"},
    {"groups", "stream", "bir", R"(row: [["group", "last delivered id", "entries read"]])"},
    {"consumers", "stream", "bb", R"(pair of strings: [["group", "consumer"]])"},
    {"pending", "stream", "bbitn", R"(row: [["group", "consumer", "id", "delivered at ms", "deliveries"]])"},
    {"pieces", "string", "nb", R"(offset with its bytes: [["0", "text"]])"},
};

using MemberRow = std::vector<std::string>;

struct CollectionPart {
  std::string type;
  std::array<std::vector<MemberRow>, kSectionCount> sections = {};
  uint64_t number = 1;
  bool more = false;  // True if the next line holds another part of this collection.

  bool is_whole() const { return number == 1 && !more; }
  uint64_t Bytes() const;
  // Returns the members as text for people.
  std::string Text() const;
};

bool IsCollectionType(std::string_view type);
// Returns whether `name` is the name of a section, with or without the suffix "_b64".
bool IsSectionName(std::string_view name);

using EntryId = std::pair<uint64_t, uint64_t>;
std::optional<EntryId> ParseEntryId(std::string_view text);

// Rewrites the scores, ids and numbers of `row` in their shortest spelling. Returns INVALID_ARGUMENT if the row doesn't
// fit the section.
absl::Status NormalizeRow(Section section, MemberRow* row);
// Returns INVALID_ARGUMENT if `value` is too large for a typed bucket. It is the typed counterpart of CheckValue.
absl::Status CheckTypedValue(std::string_view value);
// Returns INVALID_ARGUMENT if a member is too large for a bucket, or the part is too large for one command.
absl::Status CheckPartSizes(const CollectionPart& part);

void SetCollectionPart(const CollectionPart& part, Json& line);
// Parses a part, and removes the fields that it read from `line`. Returns INVALID_ARGUMENT if they are malformed.
absl::StatusOr<CollectionPart> TakeCollectionPart(Json& line);

}  // namespace henge::cli
