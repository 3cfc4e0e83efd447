#include "redis/streams/stream_key.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "redis/ranked_members.h"

namespace henge {
namespace {

StreamId IdOfEntry(const Element& entry) { return DecodeStreamId(entry.name().substr(1)); }

bool HasGapFrom(const StreamExtent& extent, StreamId id) {
  return extent.length > 0 && extent.facts.greatest_deleted != kLeastStreamId && extent.facts.greatest_deleted >= id;
}

// Returns how many entries were ever added up to `id`. That is known only for ids at either end of the stream.
std::optional<int64_t> AddedUpTo(const StreamExtent& extent, StreamId id) {
  const StreamFacts& facts = extent.facts;
  if (id > facts.last) return std::nullopt;
  if (extent.length == 0) return facts.added;
  if (id != kLeastStreamId && id < facts.greatest_deleted) return std::nullopt;
  if (id == facts.last) return facts.added;
  if (id > extent.first || HasGapFrom(extent, extent.first)) return std::nullopt;
  return facts.added - extent.length + (id == extent.first ? 1 : 0);
}

}  // namespace

void StreamExtent::Advance(GroupCursor* cursor, StreamId id) const {
  const StreamId before = std::exchange(cursor->last, id);
  if (!cursor->read || before < first || HasGapFrom(*this, before)) {
    cursor->read = AddedUpTo(*this, id);
  } else {
    cursor->read = SaturatedIncrement(*cursor->read);
  }
}

std::optional<int64_t> StreamExtent::Lag(const GroupCursor& cursor) const {
  if (length == 0) return 0;
  if (cursor.last < first && facts.greatest_deleted < first) return length;
  const std::optional<int64_t> read =
      cursor.read && !HasGapFrom(*this, cursor.last) ? cursor.read : AddedUpTo(*this, cursor.last);
  if (!read) return std::nullopt;
  return std::max<int64_t>(facts.added - *read, 0);
}

StreamFacts StreamKey::Facts() const {
  const Element* stored = Find(StreamPrefix(StreamMember::kFacts));
  StreamFacts facts = StreamFacts::Decode(stored == nullptr ? "" : stored->value());
  if (const RankSpan entries = EntryRanks(); !entries.empty()) {
    facts.last = std::max(facts.last, IdOfEntry(members().At(entries.end - 1)));
    facts.added = std::max<int64_t>(facts.added, std::ssize(entries));
  }
  return facts;
}

void StreamKey::SetFacts(const StreamFacts& facts) const {
  const std::string name = StreamPrefix(StreamMember::kFacts), value = facts.Encode();
  const Element* stored = Find(name);
  if (stored == nullptr || stored->value() != value) Write(name, value, Keyspace::Winner::kGreatest);
}

StreamExtent StreamKey::Extent() const {
  const RankSpan entries = EntryRanks();
  return {Facts(), std::ssize(entries), entries.empty() ? kLeastStreamId : IdOfEntry(members().At(entries.begin))};
}

std::vector<StreamEntry> StreamKey::Entries(StreamIdRange range, size_t most, bool backwards) const {
  std::vector<StreamEntry> entries;
  const RankSpan ranks = Ranks(StreamPrefix(StreamMember::kEntry), range);
  for (const Element* member : MembersAtRanks(call_, key_, ranks, most, backwards)) {
    entries.push_back({IdOfEntry(*member), member});
  }
  return entries;
}

const Element* StreamKey::Find(std::string_view name) const {
  call_.budget.SpendOnKeys(kStepsOfElement + StepsToRead(name.size()));
  return members().Find(name);
}

size_t StreamKey::CountBelow(std::string_view name) const {
  call_.budget.SpendOnKeys(kStepsOfElement + StepsToRead(name.size()));
  return members().CountBelow(name);
}

RankSpan StreamKey::Ranks(std::string prefix) const {
  const size_t begin = CountBelow(prefix);
  prefix.resize(prefix.find_last_not_of('\xff') + 1);  // The first byte, the kind, is never 0xff and so stays.
  HENGE_CHECK(!prefix.empty());
  prefix.back() = static_cast<char>(prefix.back() + 1);
  return {begin, CountBelow(prefix)};
}

RankSpan StreamKey::Ranks(const std::string& prefix, StreamIdRange range) const {
  if (range.first > range.last) return {};
  return {CountBelow(WithStreamId(prefix, range.first)), CountBelow(WithStreamId(prefix, range.last) + '\0')};
}

bool StreamKey::Write(std::string_view name, std::string_view value, Keyspace::Winner winner) const {
  return WriteRankedMember(call_, key_, KeyType::kStream, name, value, winner);
}

bool StreamKey::Erase(std::string_view name) const { return EraseRankedMember(call_, key_, name); }

void ReplyWithEntry(CommandCall& call, const StreamEntry& entry) {
  call.reply.Array(2);
  call.reply.Bulk(entry.id.Text());
  if (entry.member == nullptr) return call.reply.NullArray();
  const std::vector<std::string_view> words = DecodeEntryFields(entry.member->value());
  call.reply.Array(words.size());
  for (const std::string_view word : words) call.reply.Bulk(word);
  call.budget.SpendOnKeys(kStepsOfElement * words.size());
}

void ReplyWithEntries(CommandCall& call, std::span<const StreamEntry> entries) {
  call.reply.Array(entries.size());
  for (const StreamEntry& entry : entries) {
    if (!call.Spend(kStepsOfElement)) return;
    ReplyWithEntry(call, entry);
  }
}

}  // namespace henge
