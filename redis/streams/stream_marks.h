// Gives a consumer group each entry of two sequencers: of both sides of a network partition (T53), or of two homes
// (S38). For handlers, on the sequencer's loop.
//
// A cursor can pass entries that its side hasn't seen. So an owner that serves alone moves no cursor, and marks each
// entry that it has delivered as *given* instead. It also marks each entry that it adds as *stray*. After the merge a
// stray entry is *owed* to each group that it wasn't given to, wherever the cursor is. Marks may arrive before or after
// their entries; at worst an entry is then delivered twice. A local stream that was never served alone has none.
//
// A home can't know that another one was forced. So in a shared stream each new entry is owed to all groups until they
// get it. The other home may not know a new group, though. Such a group notes its *start*, and the entries that it has
// *taken*. Once all sites know it, and their earlier entries have come, it is owed the other ones between its start
// and its cursor.
#pragma once

#include <optional>
#include <vector>

#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_key.h"

namespace henge {

void NoteAddedEntry(const StreamKey& stream, StreamId id);
// The entries in `range` are deleted.
void ForgetMarks(const StreamKey& stream, StreamIdRange range);

// Takes up to `most` entries that the group hasn't got yet, in their order.
std::vector<StreamEntry> TakeNewEntries(const ConsumerGroup& group, size_t most);
// Whether the group has yet to get an entry with this id.
bool IsUndelivered(const ConsumerGroup& group, StreamId id);
// The cursor and the lag as clients see them.
GroupCursor ShownCursor(const ConsumerGroup& group);
// Returns that cursor, or one before the first entry that is owed behind it. A copy of the group that has no marks
// thus gets some entries twice, but loses none.
GroupCursor CursorWithoutGaps(const ConsumerGroup& group);
std::optional<int64_t> ShownLag(const ConsumerGroup& group);
// For XGROUP CREATE.
void StartCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// For XGROUP SETID and XCLAIM. A step back leaves the owed entries owed.
void MoveCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// Before the group is created or destroyed.
void ForgetMarksOfGroup(const ConsumerGroup& group);

}  // namespace henge
