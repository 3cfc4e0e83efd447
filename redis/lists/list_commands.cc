// The commands that access a list's items by index or by value.
#include "redis/command_table.h"
#include "redis/lists/list_items.h"
#include "redis/ranked_members.h"

namespace henge {
namespace {

size_t ListLength(CommandCall& call) { return call.keys.Members(call.key()).size(); }

// Returns the item at `index`, or null if the index is out of range.
const Element* ItemAtIndex(CommandCall& call, int64_t index) {
  const RankSpan ranks = RanksOf({index, index}, ListLength(call));
  return ranks.empty() ? nullptr : &call.keys.Members(call.key()).At(ranks.begin);
}

void RunLLen(CommandCall& call) {
  if (call.FindToRead(call.key(), KeyType::kList)) call.reply.Integer(static_cast<int64_t>(ListLength(call)));
}

void RunLIndex(CommandCall& call) {
  const std::optional<bool> exists = call.FindToRead(call.key(), KeyType::kList);
  if (!exists) return;
  const std::optional<int64_t> index = *exists ? call.Integer(2) : 0;
  if (!index) return;
  const Element* item = ItemAtIndex(call, *index);
  item == nullptr ? call.reply.Null() : call.reply.Bulk(item->value());
}

void RunLSet(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kList);
  if (!exists) return;
  if (!*exists) return call.reply.Error("ERR no such key");
  const std::optional<int64_t> index = call.Integer(2);
  if (!index) return;
  const Element* item = ItemAtIndex(call, *index);
  if (item == nullptr) return call.reply.Error("ERR index out of range");
  WriteRankedMember(call, call.key(), KeyType::kList, item->name(), call.words[3]);
  call.reply.Ok();
  call.Notify('l', "lset", call.key());
}

void RunLRange(CommandCall& call) {
  const std::optional<IndexRange> range = ReadRange(call, 2);
  if (!range || !call.FindToRead(call.key(), KeyType::kList)) return;
  const RankSpan ranks = RanksOf(*range, ListLength(call));
  call.reply.Array(ranks.size());
  VisitRanks(call, call.key(), ranks, /*backwards=*/false, [&](const Element& item) {
    call.reply.Bulk(item.value());
    return true;
  });
}

void RunLTrim(CommandCall& call) {
  const std::optional<IndexRange> range = ReadRange(call, 2);
  if (!range || !call.FindToWrite(call.key(), KeyType::kList)) return;
  call.reply.Ok();
  const size_t length = ListLength(call);
  if (length == 0) return;
  const RankSpan kept = RanksOf(*range, length);
  EraseRanks(call, call.key(), {{0, kept.begin}, {kept.end, length}});
  NotifyItemsRemoved(call, "ltrim", call.key());
}

struct ItemSearch {
  std::string_view item;
  bool backwards = false;
  uint64_t skipped = 0;   // How many matches to skip first.
  uint64_t matches = 1;   // The maximum number of matches to return; 0 = all.
  uint64_t compared = 0;  // The maximum number of items to compare; 0 = all.
};

struct FoundItem {
  size_t rank;
  std::string_view position;
};

std::vector<FoundItem> SearchItems(CommandCall& call, ItemSearch search) {
  std::vector<FoundItem> found;
  const size_t length = ListLength(call);
  size_t seen = 0;
  VisitRanks(call, call.key(), {0, length}, search.backwards, [&](const Element& item) {
    ++seen;
    if (item.value().size() == search.item.size()) call.budget.SpendOnKeys(StepsToCopy(search.item.size()));
    if (item.value() != search.item) return seen != search.compared;
    if (search.skipped > 0) {
      --search.skipped;
    } else {
      found.push_back({search.backwards ? length - seen : seen - 1, item.name()});
      if (found.size() == search.matches) return false;
    }
    return seen != search.compared;
  });
  return found;
}

uint64_t WithoutSign(int64_t number) { return number < 0 ? -static_cast<uint64_t>(number) : number; }

void RunLRem(CommandCall& call) {
  const std::optional<int64_t> count = call.Integer(2);
  if (!count || !call.FindToWrite(call.key(), KeyType::kList)) return;
  const std::vector<FoundItem> found =
      SearchItems(call, {.item = call.words[3], .backwards = *count < 0, .matches = WithoutSign(*count)});
  for (const FoundItem& item : found) {
    if (!EraseRankedMember(call, call.key(), item.position)) return;
  }
  call.reply.Integer(std::ssize(found));
  if (!found.empty()) NotifyItemsRemoved(call, "lrem", call.key());
}

void RunLInsert(CommandCall& call) {
  const bool after = IsWord(call.words[2], "after");
  if (!after && !IsWord(call.words[2], "before")) return call.reply.Error(kSyntaxError);
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kList);
  if (!exists) return;
  const std::vector<FoundItem> pivot = SearchItems(call, {.item = call.words[3]});
  if (pivot.empty()) return call.reply.Integer(*exists ? -1 : 0);
  const size_t rank = pivot[0].rank + (after ? 1 : 0);
  if (rank == 0 || rank == ListLength(call)) {
    PushItem(call, call.key(), after ? ListEnd::kRight : ListEnd::kLeft, call.words[4]);
  } else {
    const uint64_t writer = call.keys.OriginOfNextWrite(call.key()).writer;
    const MemberIndex& items = call.keys.Members(call.key());
    const std::string position = PositionBetween(items.At(rank - 1).name(), items.At(rank).name(), writer);
    WriteRankedMember(call, call.key(), KeyType::kList, position, call.words[4]);
  }
  call.reply.Integer(static_cast<int64_t>(ListLength(call)));
  call.Notify('l', "linsert", call.key());
}

void RunLPos(CommandCall& call) {
  std::optional<int64_t> rank = 1, count, compared = 0;
  for (size_t at = 3; at < call.words.size(); at += 2) {
    if (at + 1 == call.words.size()) return call.reply.Error(kSyntaxError);
    if (IsWord(call.words[at], "rank")) {
      rank = call.Integer(at + 1, -INT64_MAX, INT64_MAX);
      if (!rank) return;
      if (rank == 0) {
        return call.reply.Error(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to "
            "start from the end of the list");
      }
    } else if (IsWord(call.words[at], "count")) {
      count = ReadCount(call, at + 1, 0, "ERR COUNT can't be negative");
      if (!count) return;
    } else if (IsWord(call.words[at], "maxlen")) {
      compared = ReadCount(call, at + 1, 0, "ERR MAXLEN can't be negative");
      if (!compared) return;
    } else {
      return call.reply.Error(kSyntaxError);
    }
  }
  if (!call.FindToRead(call.key(), KeyType::kList)) return;
  const std::vector<FoundItem> found = SearchItems(call, {.item = call.words[2],
                                                          .backwards = *rank < 0,
                                                          .skipped = WithoutSign(*rank) - 1,
                                                          .matches = WithoutSign(count.value_or(1)),
                                                          .compared = WithoutSign(*compared)});
  if (count) call.reply.Array(found.size());
  if (!count && found.empty()) call.reply.Null();
  for (const FoundItem& item : found) call.reply.Integer(static_cast<int64_t>(item.rank));
}

constexpr CommandRow kListRows[] = {
    {{"lindex", 3, "readonly", kOneKey, Role::kRead, "key index", "Returns the item at an index."}, RunLIndex},
    {{"linsert", 5, "write denyoom", kOneKey, Role::kWrite, "key <BEFORE | AFTER> pivot item",
      "Adds an item next to another.", CommandSpec::kAddsEachTime},
     RunLInsert},
    {{"llen", 2, "readonly fast", kOneKey, Role::kRead, "key", "Counts the items."}, RunLLen},
    {{"lpos", -3, "readonly", kOneKey, Role::kRead, "key item [RANK rank] [COUNT count] [MAXLEN length]",
      "Finds the indexes of an item."},
     RunLPos},
    {{"lrange", 4, "readonly", kOneKey, Role::kRead, "key start stop", "Returns the items between two indexes.",
      CommandSpec::kSharesRead},
     RunLRange},
    {{"lrem", 4, "write", kOneKey, Role::kWrite, "key count item", "Deletes items by their value.",
      CommandSpec::kConsumes},
     RunLRem},
    {{"lset", 4, "write denyoom", kOneKey, Role::kWrite, "key index item", "Replaces the item at an index."}, RunLSet},
    {{"ltrim", 4, "write", kOneKey, Role::kWrite, "key start stop", "Keeps only the items between two indexes.",
      CommandSpec::kConsumes},
     RunLTrim},
};

}  // namespace

std::span<const CommandRow> ListRows() { return kListRows; }

}  // namespace henge
