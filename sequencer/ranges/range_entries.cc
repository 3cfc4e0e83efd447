#include "sequencer/ranges/range_entries.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace henge {
namespace {

// A value of kListedValueBytesMax has more pages only if it was once larger.
constexpr uint32_t kShownPagesMax = 2048;

void OmitIfTooLarge(JobPage::Entry* entry) {
  if (entry->text.size() <= kListedValueBytesMax && (entry->fields.empty() || entry->Bytes() <= kListedValueBytesMax)) {
    return;
  }
  entry->text = std::string();
  entry->fields = {};
  entry->members_omitted = true;
}

// Returns the fields in the order of their creation, or nullopt if they are too many or some expire.
std::optional<std::vector<JobPage::Field>> FieldsOfHash(const MemberIndex& members) {
  if (members.expiring() > 0) return std::nullopt;
  std::vector<std::pair<uint64_t, const Element*>> placed;
  size_t bytes = 0;
  members.Walk(0, /*backwards=*/false, [&](const Element& field) {
    placed.emplace_back(field.place(), &field);
    bytes += sizeof(uint64_t) + field.name().size() + field.value().size();
    return bytes <= kListedValueBytesMax;
  });
  if (bytes > kListedValueBytesMax) return std::nullopt;
  std::ranges::stable_sort(placed, {}, &std::pair<uint64_t, const Element*>::first);
  std::vector<JobPage::Field> fields;
  fields.reserve(placed.size());
  for (const auto& [place, field] : placed) fields.push_back({std::string(field->name()), std::string(field->value())});
  return fields;
}

}  // namespace

bool IsShownFromPages(const TypedValue& value) {
  return (value.in_pieces || (value.type == KeyType::kHash && value.pages > 0)) && value.pages <= kShownPagesMax;
}

std::optional<JobPage::Entry> EntryOfRecord(std::string key, VersionedValue stored, int64_t now_ms, bool keys_only) {
  TypedValue& value = stored.value;
  const bool is_emptied = IsCollection(value.type) && value.pages == 0 && value.fields.empty();
  if (!value.IsLiveAt(now_ms) || is_emptied) return std::nullopt;
  JobPage::Entry entry{.key = std::move(key), .expires_at_ms = value.expires_at_ms};
  if (keys_only) return entry;
  entry.type = NameOf(value.type);
  entry.version = stored.version;
  if (value.type == KeyType::kString && !value.in_pieces) {
    entry.text = std::move(value.text);
  } else if (value.type == KeyType::kHash && value.pages == 0 && !value.fields_expire) {
    for (auto& [name, text] : value.fields) entry.fields.push_back({std::move(name), std::move(text)});
  } else {
    entry.members_omitted = true;
  }
  // A key's version counts its members, and the main record doesn't tell how many lie in pages.
  if (value.pages > 0 && entry.members_omitted) entry.version = 0;
  OmitIfTooLarge(&entry);
  return entry;
}

std::optional<JobPage::Entry> EntryInMemory(const std::string& key, JobKeyspace& keys, bool keys_only) {
  const KeyType type = keys.TypeOf(key);
  if (type == KeyType::kNone) return std::nullopt;
  JobPage::Entry entry{.key = key};
  if (keys_only) return entry;
  entry.type = NameOf(type);
  entry.expires_at_ms = keys.ExpiresAt(key);
  entry.version = keys.VersionOf(key);
  entry.members_omitted = true;
  if (!keys.HasAllMembers(key)) return entry;
  if (type == KeyType::kString && keys.TextSize(key) <= kListedValueBytesMax) {
    entry.text = keys.ReadText(key, 0, keys.TextSize(key));
    entry.members_omitted = false;
  } else if (type == KeyType::kHash) {
    std::optional<std::vector<JobPage::Field>> fields = FieldsOfHash(keys.Members(key));
    entry.members_omitted = !fields.has_value();
    if (fields.has_value()) entry.fields = *std::move(fields);
  }
  OmitIfTooLarge(&entry);
  return entry;
}

}  // namespace henge
