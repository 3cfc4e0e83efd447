// SORT and SORT_RO, for lists, sets and sorted sets. ALPHA compares bytes, whatever the locale.
#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "redis/command_table.h"
#include "redis/lists/list_items.h"
#include "redis/member_access.h"
#include "redis/sets/scores.h"
#include "redis/value_rules.h"

namespace henge {
namespace {

// The cost in work steps of reading a key that a BY or GET pattern names.
constexpr size_t kStepsOfSortLookup = 100;

struct SortOptions {
  bool sorts = true;
  bool descending = false;
  bool alphabetic = false;
  int64_t offset = 0;
  int64_t count = -1;  // A negative count takes all items.
  std::optional<std::string_view> by;
  std::vector<std::string_view> gets;
  std::optional<std::string_view> destination;
};

bool ReadSortOptions(CommandCall& call, SortOptions* options) {
  for (size_t at = 2; at < call.words.size(); ++at) {
    const std::string_view word = call.words[at];
    const size_t left = call.words.size() - at - 1;
    if (IsWord(word, "asc") || IsWord(word, "desc")) {
      options->descending = IsWord(word, "desc");
    } else if (IsWord(word, "limit") && left >= 2) {
      if (!ReadLimit(call, at + 1, &options->offset, &options->count)) return false;
      at += 2;
    } else if (IsWord(word, "store") && left >= 1 && call.spec.role >= Role::kWrite) {
      options->destination = call.words[++at];
    } else if (IsWord(word, "by") && left >= 1) {
      options->by = call.words[++at];
      if (options->by->find('*') == std::string_view::npos) options->sorts = false;
    } else if (IsWord(word, "get") && left >= 1) {
      options->gets.emplace_back(call.words[++at]);
    } else if (!TakeFlag(word, "alpha", &options->alphabetic)) {
      return call.Refuse(kSyntaxError);
    }
  }
  options->offset = std::max<int64_t>(options->offset, 0);
  if (options->gets.empty()) options->gets.emplace_back("#");
  return true;
}

std::string_view SortItemOf(const Element& member) {
  return member.type() == KeyType::kList ? member.value() : member.name();
}

// Resolves a BY or GET pattern for `item`. "#" gives the item itself. Otherwise the item replaces the first "*", and
// the result names a string or, as "hash->field", a field.
std::optional<std::string_view> LookUpSortPattern(CommandCall& call, std::string_view pattern, std::string_view item) {
  if (pattern == "#") return item;
  if (!call.Spend(kStepsOfSortLookup + StepsToRead(pattern.size() + item.size()))) return std::nullopt;
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  // The field's name can't be empty, so an arrow at the very end doesn't count.
  const size_t arrow = pattern.substr(0, pattern.size() - 1).find("->", star);
  const std::string key = std::string(pattern.substr(0, arrow)).replace(star, 1, item);
  const KeyType type = call.Peek(key);
  if (arrow == std::string_view::npos)
    return type == KeyType::kString ? std::optional(call.keys.Text(key)) : std::nullopt;
  const Element* field = type == KeyType::kHash ? call.keys.Members(key).Find(pattern.substr(arrow + 2)) : nullptr;
  return field != nullptr ? std::optional(field->value()) : std::nullopt;
}

struct SortEntry {
  double number = 0;
  std::optional<std::string_view> text;  // Breaks ties between equal numbers.
  const Element* member = nullptr;
};

// Returns the sorted items within LIMIT, or nullopt after an error.
std::optional<ElementList> SortedItems(CommandCall& call, const MemberIndex& index, const SortOptions& options) {
  const RankSpan all{0, index.size()};
  if (!options.sorts) {
    return MembersByRank(call, index, LimitRanks(all, options.offset, options.count, options.descending),
                         options.descending);
  }
  std::vector<SortEntry> entries;
  size_t bytes = 0;
  bool all_numbers = true;
  for (const Element* member : AllMembersInOrder(call, index)) {
    const std::string_view item = SortItemOf(*member);
    const std::optional<std::string_view> weight = LookUpSortPattern(call, options.by.value_or("#"), item);
    if (!call.Spend(kStepsOfElement + StepsToRead(weight.value_or("").size()))) return std::nullopt;
    const std::optional<double> number =
        weight && !options.alphabetic ? ParseLenientDouble(*weight, /*in_range=*/true) : 0;
    all_numbers &= number.has_value();
    entries.push_back({number.value_or(0), options.alphabetic ? weight : item, member});
    bytes += entries.back().text.value_or("").size();
  }
  if (!all_numbers) call.reply.Error("ERR One or more scores can't be converted into double");
  if (!all_numbers || !call.Spend(StepsToSort(entries.size(), bytes))) return std::nullopt;
  std::stable_sort(entries.begin(), entries.end(), [&](const SortEntry& a, const SortEntry& b) {
    const std::partial_ordering order = a.number != b.number ? a.number <=> b.number : a.text <=> b.text;
    return options.descending ? std::is_gt(order) : std::is_lt(order);
  });
  const RankSpan wanted = LimitRanks(all, options.offset, options.count, /*backwards=*/false);
  ElementList members(wanted.size());
  for (size_t i = 0; i < members.size(); ++i) members[i] = entries[wanted.begin + i].member;
  return members;
}

void DeliverSortedItems(CommandCall& call, const ElementList& members, const SortOptions& options) {
  // The results are collected as copies, because a GET pattern may read the destination key, which is cleared before
  // they are stored.
  std::vector<std::string> stored;
  if (!options.destination) call.reply.Array(members.size() * options.gets.size());
  for (const Element* member : members) {
    for (const std::string_view pattern : options.gets) {
      const std::optional<std::string_view> value = LookUpSortPattern(call, pattern, SortItemOf(*member));
      if (!call.Spend(kStepsOfElement + StepsToRead(value.value_or("").size()))) return;
      if (options.destination) {
        stored.emplace_back(value.value_or(""));
      } else {
        value ? call.reply.Bulk(*value) : call.reply.Null();
      }
    }
  }
  if (!options.destination || !ClearDestination(call, *options.destination, stored.size())) return;
  for (const std::string& item : stored) {
    if (!PushItem(call, *options.destination, ListEnd::kRight, item)) return;
  }
  call.Notify('l', "sortstore", *options.destination);
}

void RunSort(CommandCall& call) {
  SortOptions options;
  if (!ReadSortOptions(call, &options)) return;
  const KeyType type = call.keys.TypeOf(call.key());
  const bool is_set = type == KeyType::kSet || type == KeyType::kSortedSet;
  const MemberIndex* index = MembersToRead(call, call.key(), is_set ? type : KeyType::kList);
  if (index == nullptr) return;
  // A set has no order of its own, but Redis promises a sorted result with STORE and in scripts.
  if (!options.sorts && type == KeyType::kSet && (options.destination || call.in_script)) {
    options.sorts = options.alphabetic = true;
    options.by.reset();
  }
  if (const std::optional<ElementList> members = SortedItems(call, *index, options))
    DeliverSortedItems(call, *members, options);
}

void FindSortDestination(const CommandWords& words, std::vector<std::string_view>* keys) {
  AppendStoreKey(words, 2, keys);
}

constexpr CommandRow kSortRows[] = {
    {{"sort",
      -2,
      "write denyoom movablekeys",
      {1, 1, 1, 0, FindSortDestination},
      Role::kWrite,
      "key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA] [STORE destination]",
      "Sorts the items of a list, set or sorted set."},
     RunSort},
    {{"sort_ro", -2, "readonly movablekeys", kOneKey, Role::kRead,
      "key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA]", "As SORT, but only reads."},
     RunSort},
};

}  // namespace

std::span<const CommandRow> SortRows() { return kSortRows; }

}  // namespace henge
