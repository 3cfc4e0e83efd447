// Makes sure that a consumer group gets every entry when two sequencers have written a stream: the two sides of a
// network partition (T53), or two home sites (S38). Handlers call this on the sequencer's loop.
//
// A cursor could pass entries that its side hasn't seen. So an owner that serves alone moves no cursor, and instead
// marks each entry that it delivers as *given*. It also marks each entry that it adds as *stray*. After the merge, a
// stray entry is *owed* to each group that it wasn't given to, wherever the cursor is. Marks may arrive before or after
// their entries; at worst an entry is then delivered twice. An unshared stream that was never served alone has no
// marks.
//
// A home can't know that another site was forced to become home. So in a shared stream each new entry is owed to all
// groups until they get it. But the other home may not know a new group yet. Such a group therefore notes its *start*,
// and the entries that it has *taken*. Once all sites know the group and their earlier entries have arrived, it is owed
// all other entries between its start and its cursor.
#pragma once

#include <optional>
#include <vector>

#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_key.h"

namespace henge {

void NoteAddedEntry(const StreamKey& stream, StreamId id);
// Removes the marks of the entries in `range`, which have been deleted.
void ForgetMarks(const StreamKey& stream, StreamIdRange range);

// Returns up to `most` entries that the group has not got yet, in order, and notes them as delivered.
std::vector<StreamEntry> TakeNewEntries(const ConsumerGroup& group, size_t most);
// Returns whether the entry with this id has yet to be delivered to the group.
bool IsUndelivered(const ConsumerGroup& group, StreamId id);
// Returns the group's cursor as clients see it, which includes the given entries.
GroupCursor ShownCursor(const ConsumerGroup& group);
// Like ShownCursor, but moves back to just before the first entry that the cursor has passed and that is still owed. A
// copy of the group without marks thus gets some entries twice, but loses none.
GroupCursor CursorWithoutGaps(const ConsumerGroup& group);
// Returns the group's lag as clients see it, or nullopt if it is unknown.
std::optional<int64_t> ShownLag(const ConsumerGroup& group);
// Sets the cursor of a new group, for XGROUP CREATE.
void StartCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// Moves the cursor, for XGROUP SETID and XCLAIM. After a move backwards, owed entries stay owed.
void MoveCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// Removes the group's marks. Call it before the group is created or destroyed.
void ForgetMarksOfGroup(const ConsumerGroup& group);

}  // namespace henge
