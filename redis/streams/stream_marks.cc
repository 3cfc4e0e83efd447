#include "redis/streams/stream_marks.h"

#include <algorithm>
#include <string>

#include "redis/ranked_members.h"

namespace henge {
namespace {

// Of one command that adds or reads entries. A long outage leaves more than one command can change.
constexpr size_t kSettledStraysMax = 1024;

// The value of a given mark that only says where a new group begins on its side.
constexpr std::string_view kStartMark = "s";

// The marks of one kind, and of one group unless they are strays.
class EntryMarks {
 public:
  explicit EntryMarks(const StreamKey& stream) : stream_(stream), prefix_(StreamPrefix(StreamMember::kStray)) {}
  EntryMarks(const ConsumerGroup& group, StreamMember kind)
      : stream_(group.stream()), prefix_(StreamPrefix(kind, {group.name()})) {}

  size_t Count(StreamIdRange range = {}) const { return stream_.Ranks(prefix_, range).size(); }
  std::vector<StreamId> Ids(StreamIdRange range, size_t most, bool backwards = false) const {
    const std::vector<const Element*> marks =
        MembersAtRanks(stream_.call(), stream_.key(), stream_.Ranks(prefix_, range), most, backwards);
    std::vector<StreamId> ids(marks.size());
    std::ranges::transform(marks, ids.begin(),
                           [this](auto* mark) { return DecodeStreamId(mark->name().substr(prefix_.size())); });
    return ids;
  }
  bool Has(StreamId id) const {
    const Element* const mark = stream_.Find(WithStreamId(prefix_, id));
    return mark != nullptr && mark->value() != kStartMark;
  }
  void Add(StreamId id, std::string_view value = "") const { stream_.Write(WithStreamId(prefix_, id), value); }
  void Erase(StreamIdRange range = {}) const {
    for (const StreamId id : Ids(range, SIZE_MAX)) {
      if (!stream_.Erase(WithStreamId(prefix_, id))) return;
    }
  }

 private:
  StreamKey stream_;
  std::string prefix_;
};

bool HasMarks(const StreamKey& stream) {
  const MemberIndex& members = stream.members();
  return !members.empty() && members.At(members.size() - 1).name() >= StreamPrefix(StreamMember::kStray);
}

bool ServesAlone(const StreamKey& stream) { return stream.call().keys.marks_streams(); }

// Makes the first stray entries owed ones. Returns the first that is left.
std::optional<StreamId> SettleStrays(const StreamKey& stream, size_t most) {
  const EntryMarks strays(stream);
  if (ServesAlone(stream) || strays.Count() == 0) return std::nullopt;
  const std::vector<StreamId> ids = strays.Ids({}, most);
  for (const ConsumerGroup& group : GroupsOfStream(stream)) {
    for (const StreamId id : ids) {
      if (!stream.call().Spend(kStepsOfElement)) return std::nullopt;
      if (EntryMarks(group, StreamMember::kGiven).Has(id) || group.FindPending(id).has_value()) continue;
      EntryMarks(group, StreamMember::kOwed).Add(id);
    }
  }
  if (!ids.empty()) strays.Erase({ids.front(), ids.back()});
  const std::vector<StreamId> left = strays.Ids({}, 1);
  return left.empty() ? std::nullopt : std::optional(left.front());
}

// A mark stays until its entry has come.
void TakeOwedEntries(const ConsumerGroup& group, size_t most, std::vector<StreamEntry>* taken) {
  const EntryMarks owed(group, StreamMember::kOwed);
  const StreamId last = ServesAlone(group.stream()) ? ShownCursor(group).last : group.Cursor().last;
  for (StreamIdRange rest = {}; taken->size() < most;) {
    const std::vector<StreamId> next = owed.Ids(rest, 1);
    if (next.empty() || next.front() > last) return;
    const StreamEntry entry = group.stream().Entry(next.front());
    rest = StreamIdRange::After(entry.id);
    if (entry.member == nullptr) continue;
    owed.Erase({entry.id, entry.id});
    if (!EntryMarks(group, StreamMember::kGiven).Has(entry.id)) taken->push_back(entry);
  }
}

// Takes the entries behind the cursor, and before `end`.
void TakeLaterEntries(const ConsumerGroup& group, size_t most, std::optional<StreamId> end,
                      std::vector<StreamEntry>* taken) {
  const StreamKey& stream = group.stream();
  const bool alone = ServesAlone(stream);
  const bool has_marks = HasMarks(stream);
  GroupCursor cursor = alone ? ShownCursor(group) : group.Cursor();
  const StreamId from = cursor.last;
  for (bool has_skipped = true; has_skipped && taken->size() < most;) {
    std::vector<StreamEntry> entries = stream.Entries(StreamIdRange::After(cursor.last), most - taken->size());
    if (end.has_value()) std::erase_if(entries, [end](const StreamEntry& entry) { return entry.id >= *end; });
    if (entries.empty()) break;
    const StreamExtent extent = stream.Extent();
    has_skipped = false;
    for (const StreamEntry& entry : entries) {
      extent.Advance(&cursor, entry.id);
      if (has_marks) EntryMarks(group, StreamMember::kOwed).Erase({entry.id, entry.id});
      const bool was_given = has_marks && EntryMarks(group, StreamMember::kGiven).Has(entry.id);
      has_skipped = has_skipped || was_given;
      if (!was_given) taken->push_back(entry);
      if (alone) EntryMarks(group, StreamMember::kGiven).Add(entry.id);
    }
  }
  if (!alone && cursor.last != from) group.SetCursor(cursor);
}

size_t EntriesAfter(const StreamKey& stream, StreamId id) {
  return stream.Ranks(StreamPrefix(StreamMember::kEntry), StreamIdRange::After(id)).size();
}

// Each side has counted only its own entries. The lag follows from this count once the marks are gone.
void RecountReadEntries(const ConsumerGroup& group) {
  const GroupCursor cursor = group.Cursor();
  const int64_t read = group.stream().Facts().added - static_cast<int64_t>(EntriesAfter(group.stream(), cursor.last));
  if (cursor.read != read) group.SetCursor({cursor.last, read});
}

}  // namespace

void StartCursor(const ConsumerGroup& group, const GroupCursor& cursor) {
  const StreamKey& stream = group.stream();
  if (!ServesAlone(stream)) return group.SetCursor(cursor);
  const std::vector<StreamId> strays = EntryMarks(stream).Ids({kLeastStreamId, cursor.last}, 1);
  if (strays.empty()) return group.SetCursor(cursor);
  // The other side may have a group of this name too, so the cursor stays at the last entry that both know.
  const std::vector<StreamEntry> known = stream.Entries({kLeastStreamId, strays.front()}, 2, /*backwards=*/true);
  group.SetCursor({known.size() == 2 ? known.back().id : kLeastStreamId, std::nullopt});
  EntryMarks(group, StreamMember::kGiven).Add(cursor.last, kStartMark);
}

void NoteAddedEntry(const StreamKey& stream, StreamId id) {
  if (ServesAlone(stream)) return EntryMarks(stream).Add(id);
  if (HasMarks(stream)) SettleStrays(stream, kSettledStraysMax);
}

void ForgetMarks(const StreamKey& stream, StreamIdRange range) {
  if (!HasMarks(stream)) return;
  EntryMarks(stream).Erase(range);
  for (const ConsumerGroup& group : GroupsOfStream(stream)) {
    EntryMarks(group, StreamMember::kOwed).Erase(range);
    EntryMarks(group, StreamMember::kGiven).Erase(range);
  }
}

std::vector<StreamEntry> TakeNewEntries(const ConsumerGroup& group, size_t most) {
  const StreamKey& stream = group.stream();
  const bool has_marks = HasMarks(stream);
  std::vector<StreamEntry> taken;
  std::optional<StreamId> stray;
  do {
    if (has_marks) {
      stray = SettleStrays(stream, kSettledStraysMax);
      TakeOwedEntries(group, most, &taken);
    }
    TakeLaterEntries(group, most, stray, &taken);
  } while (stray.has_value() && taken.size() < most && stream.call().Spend(kStepsOfElement));
  if (has_marks && !stray.has_value() && !ServesAlone(stream)) {
    const EntryMarks given(group, StreamMember::kGiven);
    const std::vector<StreamId> passed = given.Ids({kLeastStreamId, group.Cursor().last}, kSettledStraysMax);
    if (!passed.empty()) given.Erase({passed.front(), passed.back()});
    RecountReadEntries(group);
  }
  return taken;
}

bool IsUndelivered(const ConsumerGroup& group, StreamId id) {
  const bool is_ahead = id > group.Cursor().last;
  if (!HasMarks(group.stream())) return is_ahead;
  if (EntryMarks(group, StreamMember::kGiven).Has(id)) return false;
  return is_ahead || EntryMarks(group.stream()).Has(id) || EntryMarks(group, StreamMember::kOwed).Has(id);
}

GroupCursor ShownCursor(const ConsumerGroup& group) {
  GroupCursor cursor = group.Cursor();
  if (!HasMarks(group.stream())) return cursor;
  const EntryMarks given(group, StreamMember::kGiven);
  const StreamIdRange later = StreamIdRange::After(cursor.last);
  for (const StreamId last : given.Ids(later, 1, /*backwards=*/true)) cursor.last = last;
  if (cursor.read.has_value())
    *cursor.read += std::min(static_cast<int64_t>(given.Count(later)), INT64_MAX - *cursor.read);
  return cursor;
}

std::optional<int64_t> ShownLag(const ConsumerGroup& group) {
  const StreamKey& stream = group.stream();
  const GroupCursor cursor = group.Cursor();
  if (!HasMarks(stream)) return stream.Extent().Lag(cursor);
  if (ServesAlone(stream)) return static_cast<int64_t>(EntriesAfter(stream, ShownCursor(group).last));
  const StreamIdRange passed{kLeastStreamId, cursor.last};
  const StreamIdRange later = StreamIdRange::After(cursor.last);
  const EntryMarks given(group, StreamMember::kGiven);
  const size_t behind = EntriesAfter(stream, cursor.last);
  const size_t strays = EntryMarks(stream).Count(passed);
  return static_cast<int64_t>(behind - std::min(behind, given.Count(later)) + strays -
                              std::min(strays, given.Count(passed)) +
                              EntryMarks(group, StreamMember::kOwed).Count(passed));
}

void MoveCursor(const ConsumerGroup& group, const GroupCursor& cursor) {
  if (HasMarks(group.stream())) {
    SettleStrays(group.stream(), SIZE_MAX);
    const bool goes_back = cursor.last < ShownCursor(group).last;
    EntryMarks(group, StreamMember::kGiven).Erase(StreamIdRange::After(cursor.last));
    if (!goes_back) EntryMarks(group, StreamMember::kOwed).Erase({kLeastStreamId, cursor.last});
    // A step back among the given entries must not pass those of the other side.
    if (goes_back && cursor.last > group.Cursor().last) return;
  }
  group.SetCursor(cursor);
}

void ForgetMarksOfGroup(const ConsumerGroup& group) {
  if (!HasMarks(group.stream())) return;
  SettleStrays(group.stream(), SIZE_MAX);
  EntryMarks(group, StreamMember::kOwed).Erase();
  EntryMarks(group, StreamMember::kGiven).Erase();
}

}  // namespace henge
