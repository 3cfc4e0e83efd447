// Makes sure that a consumer group gets every entry when two sequencers have written a stream: the two sides of a
// network partition (T53), or two home sites (S38). Handlers call this on the sequencer's loop.
//
// A group's cursor could pass entries that only the other side has. So an owner that serves without a majority moves no
// cursor. Instead it writes marks, which are small members of the stream, one per entry: *given* for each entry that it
// delivers, and *stray* for each entry that it adds. After the merge, a stray entry is *owed* to each group that it
// wasn't given to, wherever the cursor is. Marks may arrive before or after their entries; at worst an entry is then
// delivered twice. A stream that exists at one site only, and was always served with a majority, has no marks.
//
// The home site, which serves a stream that sites share, can't know that another site was forced to become home. So in
// a shared stream each new entry is owed to all groups until they get it. But the other home may not know a new group
// yet. Such a group therefore marks its *start* position, and the entries that it has *taken*. Once all sites know the
// group and their earlier entries have arrived, the group is owed all other entries between its start and its cursor.
#pragma once

#include <optional>
#include <vector>

#include "redis/streams/consumer_group.h"
#include "redis/streams/stream_key.h"

namespace henge {

void NoteAddedEntry(const StreamKey& stream, StreamId id);
// Removes the delivery marks (notes on which groups have got an entry) of the entries in `range`, which have been
// deleted.
void ForgetMarks(const StreamKey& stream, StreamIdRange range);

// Returns up to `most` entries that the group has not got yet, in order, and notes them as delivered.
std::vector<StreamEntry> TakeNewEntries(const ConsumerGroup& group, size_t most);
// Returns whether the entry with this id has yet to be delivered to the group.
bool IsUndelivered(const ConsumerGroup& group, StreamId id);
// Returns the group's cursor as clients see it. It includes the entries that were delivered during a network partition,
// which don't move the stored cursor.
GroupCursor ShownCursor(const ConsumerGroup& group);
// Like ShownCursor, but moves back to the entry before the first one that the cursor has passed without delivering it.
// A copy of the group that keeps only this cursor thus gets some entries twice, but misses none.
GroupCursor CursorWithoutGaps(const ConsumerGroup& group);
// Returns the group's lag as clients see it, or nullopt if it is unknown.
std::optional<int64_t> ShownLag(const ConsumerGroup& group);
// Sets the cursor of a new group, for XGROUP CREATE.
void StartCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// Moves the cursor, for XGROUP SETID and XCLAIM. After a move backwards, entries that the cursor had passed without
// delivering them will still be delivered.
void MoveCursor(const ConsumerGroup& group, const GroupCursor& cursor);
// Removes the group's delivery marks (notes on which entries it has got or still lacks). Call it before the group is
// created or destroyed.
void ForgetMarksOfGroup(const ConsumerGroup& group);

}  // namespace henge
