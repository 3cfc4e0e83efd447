#include "redis/keys/value_rows.h"

#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "redis/lists/list_items.h"
#include "redis/member_access.h"
#include "redis/ranked_members.h"
#include "redis/sets/scores.h"
#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_marks.h"
#include "redis/strings/sparse_text.h"

namespace henge {
namespace {

class Dumper {
 public:
  Dumper(CommandCall& call, RowVisitor visit) : call_(call), visit_(visit) {}

  void Run(KeyType type) {
    if (type == KeyType::kString) {
      Add(RdbSection::kString, {std::string(call_.keys.Text(call_.key()))});
    } else if (type == KeyType::kStream) {
      AddStream({call_, call_.key()});
    } else {
      AddMembers(type);
    }
  }

 private:
  bool Add(RdbSection section, const RdbRow& row) { return visit_(section, row); }

  void AddMembers(KeyType type) {
    RdbSection section = RdbSection::kItem;
    if (type == KeyType::kHash) section = RdbSection::kField;
    if (type == KeyType::kSet) section = RdbSection::kMember;
    if (type == KeyType::kSortedSet) section = RdbSection::kScore;
    for (const Element* member : AllMembersInOrder(call_, call_.keys.Members(call_.key()))) {
      RdbRow row;
      if (type != KeyType::kList) row.emplace_back(member->name());
      if (type != KeyType::kSet) row.emplace_back(member->value());
      if (member->expires_at_ms() != 0) row.push_back(absl::StrCat(member->expires_at_ms()));
      if (!Add(section, row)) return;
    }
  }

  void AddStream(const StreamKey& stream) {
    for (const StreamEntry& entry : stream.Entries({}, SIZE_MAX)) {
      RdbRow row = {entry.id.Text()};
      for (const std::string_view word : DecodeEntryFields(entry.member->value())) row.emplace_back(word);
      if (!Add(RdbSection::kEntry, row)) return;
    }
    const StreamFacts facts = stream.Facts();
    Add(RdbSection::kState, {facts.last.Text(), absl::StrCat(facts.added), facts.greatest_deleted.Text()});
    const std::string prefix = StreamPrefix(StreamMember::kGroup);
    for (const Element* group : MembersAtRanks(call_, stream.key(), stream.Ranks(prefix))) {
      if (!AddGroup({stream, group->name().substr(prefix.size())})) return;
    }
  }

  bool AddGroup(const ConsumerGroup& group) {
    const std::string name(group.name());
    const GroupCursor cursor = CursorWithoutGaps(group);
    Add(RdbSection::kGroup, {name, cursor.last.Text(), absl::StrCat(cursor.read.value_or(-1))});
    for (const auto& [consumer, facts] : group.Consumers()) {
      if (!Add(RdbSection::kConsumer, {name, std::string(consumer), absl::StrCat(facts.times.seen_at_ms)}))
        return false;
    }
    for (const PendingEntry& entry : group.Pending({})) {
      const RdbRow row = {name, std::string(entry.consumer), entry.id.Text(), absl::StrCat(entry.delivered_at_ms),
                          absl::StrCat(entry.deliveries)};
      if (!Add(RdbSection::kPending, row)) return false;
    }
    return !call_.keys.aborted();
  }

  CommandCall& call_;
  RowVisitor visit_;
};

StreamId IdOfWord(const std::string& word) { return ParseStreamId(word).value_or(kLeastStreamId); }

int64_t CountOfWord(const std::string& word) { return ParseRedisInteger(word).value_or(0); }

void RestoreStreamRow(const StreamKey& stream, RdbSection section, const RdbRow& row) {
  if (section == RdbSection::kEntry) {
    stream.Write(StreamKey::NameOfEntry(IdOfWord(row[0])), EncodeEntryFields(std::span(row).subspan(1)));
    return;
  }
  if (section == RdbSection::kState) return stream.SetFacts({IdOfWord(row[0]), CountOfWord(row[1]), IdOfWord(row[2])});
  const ConsumerGroup group(stream, row[0]);
  if (section == RdbSection::kGroup) {
    const int64_t read = CountOfWord(row[2]);
    group.SetCursor({IdOfWord(row[1]), read < 0 ? std::nullopt : std::optional(read)});
  } else if (section == RdbSection::kConsumer) {
    group.SetConsumer(row[1], {CountOfWord(row[2]), CountOfWord(row.back())});
  } else {
    group.SetPending({IdOfWord(row[2]), CountOfWord(row[3]), CountOfWord(row[4]), row[1]});
  }
}

}  // namespace

void VisitRowsOfKey(CommandCall& call, KeyType type, RowVisitor visit) { Dumper(call, visit).Run(type); }

bool RestoreRow(CommandCall& call, RdbSection section, RdbRow row) {
  const auto set = [&](KeyType type, std::string_view value) {
    if (call.Spend(kStepsOfMemberWrite))
      call.keys.SetMember(call.key(), type, row[0], value, Keyspace::Winner::kNewest);
  };
  if (section == RdbSection::kString) {
    SparseText text;
    text.Append(call, row[0]);
    text.Store(call, call.key());
  } else if (section == RdbSection::kField) {
    const int64_t expires_at_ms = row.size() > 2 ? CountOfWord(row[2]) : 0;
    if (expires_at_ms != 0 && expires_at_ms <= call.keys.now_ms()) return true;
    set(KeyType::kHash, row[1]);
    if (expires_at_ms != 0) call.keys.SetFieldExpiry(call.key(), row[0], expires_at_ms);
  } else if (section == RdbSection::kMember) {
    set(KeyType::kSet, "");
  } else if (section == RdbSection::kScore) {
    set(KeyType::kSortedSet, StoredScore(std::strtod(row[1].c_str(), nullptr)));
  } else if (section == RdbSection::kItem) {
    PushItem(call, call.key(), ListEnd::kRight, row[0]);
  } else {
    RestoreStreamRow({call, call.key()}, section, row);
  }
  return !call.keys.aborted();
}

}  // namespace henge
