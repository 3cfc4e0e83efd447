#include "redis/streams/stream_marks.h"

#include <algorithm>
#include <string>

#include "redis/ranked_members.h"

namespace henge {
namespace {

// The maximum number of marks (per-entry delivery notes, see stream_marks.h) that are processed at once. A long outage
// leaves more marks than one command could change.
constexpr size_t kSettledStraysMax = 1024;

// A kGiven member normally records that an entry was delivered. With this value it records no delivery, but only the
// starting position of a group that was created during a network partition.
constexpr std::string_view kStartMark = "s";

// Accesses the marks of one kind. A mark is a member of the stream that records the delivery state of one entry (see
// stream_marks.h). kStray marks belong to the whole stream, and the other kinds to one group.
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
  std::string_view ValueOf(StreamId id) const {
    const Element* const mark = stream_.Find(WithStreamId(prefix_, id));
    return mark != nullptr ? mark->value() : "";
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

// Returns whether the group's cursor is not enough to know which entries the group has received, because there are
// exceptions recorded per entry.
bool HasGaps(const ConsumerGroup& group) {
  if (!HasMarks(group.stream())) return false;
  return EntryMarks(group.stream()).Count() > 0 || EntryMarks(group, StreamMember::kGiven).Count() > 0 ||
         EntryMarks(group, StreamMember::kOwed).Count({kLeastStreamId, group.Cursor().last}) > 0;
}

bool ServesAlone(const StreamKey& stream) { return stream.call().keys.marks_streams(); }

// Takes up to `most` stray entries (those added during a network partition), and marks each as owed to every group that
// has not received it. Returns the first stray entry that is left, if any.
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

void NoteStart(const ConsumerGroup& group, StreamId start) {
  const Keyspace& keys = group.stream().call().keys;
  if (keys.shares_streams()) EntryMarks(group, StreamMember::kStart).Add(start, EncodeSeenTime(keys.now_ms()));
}

void ForgetStart(const ConsumerGroup& group, StreamIdRange range = {}) {
  EntryMarks(group, StreamMember::kStart).Erase(range);
  EntryMarks(group, StreamMember::kTaken).Erase(range);
}

// Returns the ids between a new group's starting position and its cursor. Returns nullopt if there are none, or if the
// group is no longer new (all sites know it). If two sites have both created the group, the earlier starting position
// counts.
std::optional<StreamIdRange> PassedSinceStart(const ConsumerGroup& group) {
  const std::vector<StreamId> starts = EntryMarks(group, StreamMember::kStart).Ids({}, 1);
  if (starts.empty() || starts.front() >= group.Cursor().last) return std::nullopt;
  return StreamIdRange{StreamIdRange::After(starts.front()).first, group.Cursor().last};
}

// Returns how many entries of the range a new group has missed: they are marked neither as delivered to the group
// (kTaken) nor as still to be delivered (kOwed).
size_t CountMissed(const ConsumerGroup& group, StreamIdRange range) {
  const size_t entries = group.stream().Ranks(StreamPrefix(StreamMember::kEntry), range).size();
  const size_t marks =
      EntryMarks(group, StreamMember::kTaken).Count(range) + EntryMarks(group, StreamMember::kOwed).Count(range);
  return entries - std::min(entries, marks);
}

bool HasTakenOrOwed(const ConsumerGroup& group, StreamId id) {
  return EntryMarks(group, StreamMember::kTaken).Has(id) || EntryMarks(group, StreamMember::kOwed).Has(id);
}

// Finds the entries in `range` that the group has missed (see CountMissed), and appends their ids to `missed` until
// that vector has `most` ids. Bisects the range, and so skips the other entries quickly.
void FindMissed(const ConsumerGroup& group, StreamIdRange range, size_t most, std::vector<StreamId>* missed) {
  if (missed->size() >= most || CountMissed(group, range) == 0) return;
  const std::string prefix = StreamPrefix(StreamMember::kEntry);
  const RankSpan ranks = group.stream().Ranks(prefix, range);
  const Element& entry = group.stream().members().At(ranks.begin + (ranks.size() - 1) / 2);
  const StreamId middle = DecodeStreamId(entry.name().substr(prefix.size()));
  if (ranks.size() == 1) {
    if (!HasTakenOrOwed(group, middle)) missed->push_back(middle);
    return;
  }
  FindMissed(group, {range.first, middle}, most, missed);
  FindMissed(group, {StreamIdRange::After(middle).first, range.last}, most, missed);
}

// Finds entries that arrived from another site after a new group's cursor had passed their ids, and marks some of them
// as still to be delivered (kOwed). Once no more such entries can arrive, checks all passed entries one by one, and
// removes the group's kStart and kTaken marks.
void SettleStart(const ConsumerGroup& group) {
  const StreamKey& stream = group.stream();
  const EntryMarks starts(group, StreamMember::kStart);
  const std::vector<StreamId> ids = starts.Ids({}, kSettledStraysMax);
  if (ids.empty() || ServesAlone(stream)) return;
  const EntryMarks owed(group, StreamMember::kOwed);
  const std::optional<StreamIdRange> passed = PassedSinceStart(group);
  std::vector<StreamId> missed;
  if (passed.has_value()) FindMissed(group, *passed, kSettledStraysMax, &missed);
  for (const StreamId id : missed) owed.Add(id);
  const auto is_unknown_elsewhere = [&](StreamId id) {
    return DecodeSeenTime(starts.ValueOf(id)) >= stream.call().keys.sites_exchanged_until_ms();
  };
  if (std::ranges::any_of(ids, is_unknown_elsewhere)) return;
  if (!passed.has_value()) return ForgetStart(group);
  const std::vector<StreamEntry> entries = stream.Entries(*passed, kSettledStraysMax);
  for (const StreamEntry& entry : entries) {
    if (!HasTakenOrOwed(group, entry.id)) owed.Add(entry.id);
  }
  if (entries.size() < kSettledStraysMax) return ForgetStart(group);
  ForgetStart(group, {kLeastStreamId, entries.back().id});
  starts.Add(entries.back().id, EncodeSeenTime(0));
}

size_t CountMissed(const ConsumerGroup& group) {
  const std::optional<StreamIdRange> passed = HasMarks(group.stream()) ? PassedSinceStart(group) : std::nullopt;
  return passed.has_value() ? CountMissed(group, *passed) : 0;
}

// Appends to `taken` the entries that the cursor has passed but that are marked as still to be delivered (kOwed). If
// such an entry has not reached this node yet, its mark stays.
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

// Delivers the entries after the group's cursor and before `end`, by appending them to `taken` until it has `most`
// entries.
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

// Returns the id of the last entry before `id`, or 0-0 if there is none.
StreamId EntryBefore(const StreamKey& stream, StreamId id) {
  const std::vector<StreamEntry> entries =
      stream.Entries({kLeastStreamId, id.Previous().value_or(kLeastStreamId)}, 1, /*backwards=*/true);
  return entries.empty() ? kLeastStreamId : entries.front().id;
}

// Release 0.6 put a cursor at the id just before a late entry, and stored it so in copies of the stream. That id may
// end in 2^64 - 1, which clients with signed numbers can't parse. The entry before it is an equivalent position.
GroupCursor WithReadableId(const StreamKey& stream, GroupCursor cursor) {
  if (cursor.last.sequence == UINT64_MAX && stream.call().keys.others_write() && cursor.last < stream.Facts().last)
    cursor.last = EntryBefore(stream, *cursor.last.Next());
  return cursor;
}

// Recomputes the group's count of entries read after a merge, because each side of the network partition has counted
// only its own deliveries. The group's lag is computed from this count once the per-entry delivery marks are gone.
void RecountReadEntries(const ConsumerGroup& group) {
  const GroupCursor cursor = group.Cursor();
  const int64_t read = group.stream().Facts().added - static_cast<int64_t>(EntriesAfter(group.stream(), cursor.last));
  if (cursor.read != read) group.SetCursor({cursor.last, read});
}

}  // namespace

void StartCursor(const ConsumerGroup& group, const GroupCursor& cursor) {
  const StreamKey& stream = group.stream();
  NoteStart(group, cursor.last);
  if (!ServesAlone(stream)) return group.SetCursor(cursor);
  const std::vector<StreamId> strays = EntryMarks(stream).Ids({kLeastStreamId, cursor.last}, 1);
  if (strays.empty()) return group.SetCursor(cursor);
  // The other side of the network partition may have a group of this name too. So the stored cursor stays at the last
  // entry that both sides know, and skips none of the other side's entries after the merge.
  const std::vector<StreamEntry> known = stream.Entries({kLeastStreamId, strays.front()}, 2, /*backwards=*/true);
  group.SetCursor({known.size() == 2 ? known.back().id : kLeastStreamId, std::nullopt});
  EntryMarks(group, StreamMember::kGiven).Add(cursor.last, kStartMark);
}

void NoteAddedEntry(const StreamKey& stream, StreamId id) {
  if (ServesAlone(stream)) return EntryMarks(stream).Add(id);
  if (HasMarks(stream)) SettleStrays(stream, kSettledStraysMax);
  if (!stream.call().keys.shares_streams()) return;
  for (const ConsumerGroup& group : GroupsOfStream(stream)) {
    // As in Redis, a cursor that was set beyond the last entry skips the new entries up to it.
    if (id > group.Cursor().last) {
      EntryMarks(group, StreamMember::kOwed).Add(id);
    } else if (EntryMarks(group, StreamMember::kStart).Count() > 0) {
      EntryMarks(group, StreamMember::kTaken).Add(id);
    }
  }
}

void ForgetMarks(const StreamKey& stream, StreamIdRange range) {
  if (!HasMarks(stream)) return;
  EntryMarks(stream).Erase(range);
  for (const ConsumerGroup& group : GroupsOfStream(stream)) {
    EntryMarks(group, StreamMember::kOwed).Erase(range);
    EntryMarks(group, StreamMember::kGiven).Erase(range);
    EntryMarks(group, StreamMember::kTaken).Erase(range);
  }
}

std::vector<StreamEntry> TakeNewEntries(const ConsumerGroup& group, size_t most) {
  const StreamKey& stream = group.stream();
  const bool has_marks = HasMarks(stream);
  if (has_marks) SettleStart(group);
  const bool has_gaps = HasGaps(group);
  std::vector<StreamEntry> taken;
  std::optional<StreamId> stray;
  do {
    if (has_marks) {
      stray = SettleStrays(stream, kSettledStraysMax);
      TakeOwedEntries(group, most, &taken);
    }
    TakeLaterEntries(group, most, stray, &taken);
  } while (stray.has_value() && taken.size() < most && stream.call().Spend(kStepsOfElement));
  if (has_marks && EntryMarks(group, StreamMember::kStart).Count() > 0) {
    for (const StreamEntry& entry : taken) EntryMarks(group, StreamMember::kTaken).Add(entry.id);
  }
  if (has_gaps && !stray.has_value() && !ServesAlone(stream)) {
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
  if (is_ahead || EntryMarks(group.stream()).Has(id) || EntryMarks(group, StreamMember::kOwed).Has(id)) return true;
  const std::optional<StreamIdRange> passed = PassedSinceStart(group);
  return passed.has_value() && id >= passed->first && !EntryMarks(group, StreamMember::kTaken).Has(id);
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

GroupCursor CursorWithoutGaps(const ConsumerGroup& group) {
  const GroupCursor cursor = WithReadableId(group.stream(), ShownCursor(group));
  if (!HasMarks(group.stream())) return cursor;
  std::vector<StreamId> late = EntryMarks(group, StreamMember::kOwed).Ids({kLeastStreamId, group.Cursor().last}, 1);
  if (const std::optional<StreamIdRange> passed = PassedSinceStart(group); passed.has_value())
    FindMissed(group, *passed, late.size() + 1, &late);
  if (late.empty()) return cursor;
  return {EntryBefore(group.stream(), std::ranges::min(late)), std::nullopt};
}

std::optional<int64_t> ShownLag(const ConsumerGroup& group) {
  const StreamKey& stream = group.stream();
  const GroupCursor cursor = group.Cursor();
  const size_t missed = CountMissed(group);
  if (!HasGaps(group) && missed == 0) {
    const std::optional<int64_t> lag = stream.Extent().Lag(cursor);
    if (!lag.has_value() || !stream.call().keys.shares_streams()) return lag;
    // If two sites have served the stream, each has counted only its own deliveries, so the lag may be too high. Cap it
    // at the number of entries after the cursor.
    return std::min(*lag, static_cast<int64_t>(EntriesAfter(stream, cursor.last)));
  }
  if (ServesAlone(stream)) return static_cast<int64_t>(EntriesAfter(stream, ShownCursor(group).last));
  const StreamIdRange passed{kLeastStreamId, cursor.last};
  const StreamIdRange later = StreamIdRange::After(cursor.last);
  const EntryMarks given(group, StreamMember::kGiven);
  const size_t behind = EntriesAfter(stream, cursor.last);
  const size_t strays = EntryMarks(stream).Count(passed);
  return static_cast<int64_t>(behind - std::min(behind, given.Count(later)) + strays -
                              std::min(strays, given.Count(passed)) +
                              EntryMarks(group, StreamMember::kOwed).Count(passed) + missed);
}

void MoveCursor(const ConsumerGroup& group, const GroupCursor& cursor) {
  if (HasMarks(group.stream())) {
    SettleStrays(group.stream(), SIZE_MAX);
    const bool goes_back = cursor.last < ShownCursor(group).last;
    EntryMarks(group, StreamMember::kGiven).Erase(StreamIdRange::After(cursor.last));
    if (!goes_back) EntryMarks(group, StreamMember::kOwed).Erase({kLeastStreamId, cursor.last});
    if (EntryMarks(group, StreamMember::kStart).Count() > 0) {
      ForgetStart(group);
      NoteStart(group, cursor.last);
    }
    // The new position lies among entries that were delivered during a network partition, ahead of the stored cursor.
    // Keep the stored cursor, because it must not skip entries that the other side has added.
    if (goes_back && cursor.last > group.Cursor().last) return;
  }
  group.SetCursor(cursor);
}

void ForgetMarksOfGroup(const ConsumerGroup& group) {
  if (!HasMarks(group.stream())) return;
  SettleStrays(group.stream(), SIZE_MAX);
  EntryMarks(group, StreamMember::kOwed).Erase();
  EntryMarks(group, StreamMember::kGiven).Erase();
  ForgetStart(group);
}

}  // namespace henge
