// A collection of a typed bucket, or a part of a large one, as one line of an export has it (docs/reference/export.md).
// Pure.
//
// Its members are rows of words, in sections. A stream has five sections, and each other type has one. A long string
// takes this form, too.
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

// In the order in which they are written. These index kSectionForms.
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
  // A letter for each word of a row: b bytes, s score, i stream id, n count, r count or -1, t Unix milliseconds. An
  // entry repeats its last two, and a field may have its expiry. JSON has a row of one word without a list.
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
  bool more = false;  // the next line has the next part

  bool is_whole() const { return number == 1 && !more; }
  uint64_t Bytes() const;
  // For people.
  std::string Text() const;
};

bool IsCollectionType(std::string_view type);
// Also with "_b64".
bool IsSectionName(std::string_view name);

using EntryId = std::pair<uint64_t, uint64_t>;
std::optional<EntryId> ParseEntryId(std::string_view text);

// Gives scores, ids and numbers their shortest spelling. INVALID_ARGUMENT if the row doesn't fit the section.
absl::Status NormalizeRow(Section section, MemberRow* row);
// As CheckValue, for a typed bucket.
absl::Status CheckTypedValue(std::string_view value);
// INVALID_ARGUMENT if a member is larger than a bucket takes it, or the part larger than a command.
absl::Status CheckPartSizes(const CollectionPart& part);

void SetCollectionPart(const CollectionPart& part, Json& line);
// Removes the fields that it has read from `line`. INVALID_ARGUMENT, saying what is wrong.
absl::StatusOr<CollectionPart> TakeCollectionPart(Json& line);

}  // namespace henge::cli
