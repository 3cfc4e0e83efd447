// The commands that use lists as queues: pushes, pops and moves, with their blocking forms.
#include "redis/command_table.h"
#include "redis/lists/list_items.h"
#include "redis/ranked_members.h"

namespace henge {
namespace {

const char* PushEvent(ListEnd end) { return end == ListEnd::kLeft ? "lpush" : "rpush"; }
const char* PopEvent(ListEnd end) { return end == ListEnd::kLeft ? "lpop" : "rpop"; }

template <ListEnd kEnd, bool kCreates>
void RunListPush(CommandCall& call) {
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kList);
  if (!exists) return;
  if (!*exists && !kCreates) return call.reply.Integer(0);
  for (const std::string& item : std::span(call.words).subspan(2)) {
    if (!PushItem(call, call.key(), kEnd, item)) return;
  }
  call.reply.Integer(std::ssize(call.keys.Members(call.key())));
  call.NotifyWrite(*exists, 'l', PushEvent(kEnd));
}

// Pops items from an existing list, and replies with them. The reply is an array only if `count` is given.
void PopItems(CommandCall& call, std::string_view key, ListEnd end, std::optional<int64_t> count) {
  const std::vector<const Element*> items =
      MembersAtRanks(call, key, {0, call.keys.Members(key).size()}, count.value_or(1), end == ListEnd::kRight);
  if (count) call.reply.Array(items.size());
  for (const Element* item : items) {
    call.reply.Bulk(item->value());
    if (!EraseRankedMember(call, key, item->name())) return;
  }
  if (!items.empty()) NotifyItemsRemoved(call, PopEvent(end), key);
}

template <ListEnd kEnd>
void RunListPop(CommandCall& call) {
  if (call.words.size() > 3) return call.reply.Error(WrongArity(call.spec.name));
  std::optional<int64_t> count;
  if (call.words.size() == 3) {
    count = ReadCount(call, 2, 0, "ERR value is out of range, must be positive");
    if (!count) return;
  }
  const std::optional<bool> exists = call.FindToWrite(call.key(), KeyType::kList);
  if (!exists) return;
  if (!*exists) return count ? call.reply.NullArray() : call.reply.Null();
  PopItems(call, call.key(), kEnd, count);
}

// Returns whether the key is a list, or nullopt after a WRONGTYPE reply. A command that has already blocked gets no
// such error: it keeps waiting if the key gets another type.
std::optional<bool> FindListToPop(CommandCall& call, std::string_view key) {
  if (call.has_waited) return call.keys.TypeOf(key) == KeyType::kList;
  return call.FindToWrite(key, KeyType::kList);
}

void PopFirstList(CommandCall& call, std::span<const std::string> keys, ListEnd end, std::optional<int64_t> count,
                  std::optional<int64_t> timeout_ms) {
  for (const std::string& key : keys) {
    const std::optional<bool> exists = FindListToPop(call, key);
    if (!exists) return;
    if (!*exists) continue;
    call.reply.Array(2);
    call.reply.Bulk(key);
    return PopItems(call, key, end, count);
  }
  call.reply.NullArray();
  if (timeout_ms) call.Block({{keys.begin(), keys.end()}, *timeout_ms});
}

template <ListEnd kEnd>
void RunBlockingListPop(CommandCall& call) {
  const std::optional<int64_t> timeout_ms = call.Timeout(call.words.size() - 1);
  if (!timeout_ms) return;
  PopFirstList(call, std::span(call.words).subspan(1, call.words.size() - 2), kEnd, std::nullopt, timeout_ms);
}

template <bool kBlocks>
void RunLMPop(CommandCall& call) {
  const std::optional<MultiPop> pop = ReadMultiPop(call, kBlocks ? 2 : 1, "left", "right");
  if (!pop) return;
  const std::optional<int64_t> timeout_ms = kBlocks ? call.Timeout(1) : std::nullopt;
  if (kBlocks && !timeout_ms) return;
  PopFirstList(call, pop->keys, pop->from_back ? ListEnd::kRight : ListEnd::kLeft, pop->count, timeout_ms);
}

void MoveItem(CommandCall& call, ListEnd from, ListEnd to, bool blocks) {
  const std::optional<int64_t> timeout_ms = blocks ? call.Timeout(call.words.size() - 1) : 0;
  if (!timeout_ms) return;
  const std::string& target = call.words[2];
  call.keys.TypeOf(target);  // Touch the target early, so that both keys are loaded together.
  const std::optional<bool> exists = FindListToPop(call, call.key());
  if (!exists) return;
  if (!*exists) {
    if (!blocks || call.blocked == nullptr) return call.reply.Null();
    call.reply.NullArray();
    return call.Block({{call.key()}, *timeout_ms});
  }
  const std::optional<bool> target_exists = call.FindToWrite(target, KeyType::kList);
  if (!target_exists || call.keys.aborted()) return;
  const Element& item = ItemAtEnd(call.keys.Members(call.key()), from);
  call.reply.Bulk(item.value());
  // Push before erasing, so that a list that rotates its only item keeps its expiry.
  if (!PushItem(call, target, to, item.value()) || !EraseRankedMember(call, call.key(), item.name())) return;
  if (!*target_exists) call.Notify('n', "new", target);
  call.Notify('l', PushEvent(to), target);
  NotifyItemsRemoved(call, PopEvent(from), call.key());
}

std::optional<ListEnd> ParseListEnd(std::string_view word) {
  if (IsWord(word, "left")) return ListEnd::kLeft;
  return IsWord(word, "right") ? std::optional(ListEnd::kRight) : std::nullopt;
}

void RunLMove(CommandCall& call) {
  const std::optional<ListEnd> from = ParseListEnd(call.words[3]), to = ParseListEnd(call.words[4]);
  if (!from || !to) return call.reply.Error(kSyntaxError);
  MoveItem(call, *from, *to, /*blocks=*/call.words.size() > 5);
}

void RunRPopLPush(CommandCall& call) {
  MoveItem(call, ListEnd::kRight, ListEnd::kLeft, /*blocks=*/call.words.size() > 3);
}

constexpr KeyPlaces kListsBeforeTimeout{1, -2, 1};
constexpr KeyPlaces kListsOfLMPop{.counted_at = 1};
constexpr KeyPlaces kListsOfBLMPop{.counted_at = 2};

constexpr CommandRow kListEndRows[] = {
    {{"blmove", 6, "write denyoom blocking", kTwoKeys, Role::kWrite,
      "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout", "LMOVE that waits for an item.",
      CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunLMove},
    {{"blmpop", -5, "write blocking movablekeys", kListsOfBLMPop, Role::kWrite,
      "timeout numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", "LMPOP that waits for an item.",
      CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunLMPop<true>},
    {{"blpop", -3, "write blocking", kListsBeforeTimeout, Role::kWrite, "key [key ...] timeout",
      "Pops the first item of one of the lists, or waits for one.", CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunBlockingListPop<ListEnd::kLeft>},
    {{"brpop", -3, "write blocking", kListsBeforeTimeout, Role::kWrite, "key [key ...] timeout",
      "Pops the last item of one of the lists, or waits for one.", CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunBlockingListPop<ListEnd::kRight>},
    {{"brpoplpush", 4, "write denyoom blocking", kTwoKeys, Role::kWrite, "source destination timeout",
      "The same as BLMOVE with RIGHT LEFT.", CommandSpec::kBlocks | CommandSpec::kConsumes},
     RunRPopLPush},
    {{"lmove", 5, "write denyoom", kTwoKeys, Role::kWrite, "source destination <LEFT | RIGHT> <LEFT | RIGHT>",
      "Moves an item from an end of one list to an end of another.", CommandSpec::kConsumes},
     RunLMove},
    {{"lmpop", -4, "write movablekeys", kListsOfLMPop, Role::kWrite,
      "numkeys key [key ...] <LEFT | RIGHT> [COUNT count]", "Pops items from the first list that has any.",
      CommandSpec::kConsumes},
     RunLMPop<false>},
    {{"lpop", -2, "write fast", kOneKey, Role::kWrite, "key [count]", "Pops the first items.", CommandSpec::kConsumes},
     RunListPop<ListEnd::kLeft>},
    {{"lpush", -3, "write denyoom fast", kOneKey, Role::kWrite, "key item [item ...]", "Adds items at the front.",
      CommandSpec::kAddsEachTime},
     RunListPush<ListEnd::kLeft, true>},
    {{"lpushx", -3, "write denyoom fast", kOneKey, Role::kWrite, "key item [item ...]", "LPUSH if the list exists.",
      CommandSpec::kAddsEachTime},
     RunListPush<ListEnd::kLeft, false>},
    {{"rpop", -2, "write fast", kOneKey, Role::kWrite, "key [count]", "Pops the last items.", CommandSpec::kConsumes},
     RunListPop<ListEnd::kRight>},
    {{"rpoplpush", 3, "write denyoom", kTwoKeys, Role::kWrite, "source destination",
      "The same as LMOVE with RIGHT LEFT.", CommandSpec::kConsumes},
     RunRPopLPush},
    {{"rpush", -3, "write denyoom fast", kOneKey, Role::kWrite, "key item [item ...]", "Adds items at the back.",
      CommandSpec::kAddsEachTime},
     RunListPush<ListEnd::kRight, true>},
    {{"rpushx", -3, "write denyoom fast", kOneKey, Role::kWrite, "key item [item ...]", "RPUSH if the list exists.",
      CommandSpec::kAddsEachTime},
     RunListPush<ListEnd::kRight, false>},
};

}  // namespace

std::span<const CommandRow> ListEndRows() { return kListEndRows; }

}  // namespace henge
