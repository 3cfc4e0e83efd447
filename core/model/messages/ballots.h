// Ballots, the records that carry them, and the quorum that decides on them
// (docs/internals/design/0060-linearizable-keys.md).
//
// The functions have no side effects. A ballot orders the writes of a partition's sequencers. It has the sequencer's
// term in its upper 32 bits and a sequence number in the lower ones. A record stores the ballot as its version's
// timestamp, so the merge of two records keeps the greater ballot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/model/ring/record_key.h"
#include "core/model/ring/ring.h"
#include "core/model/versions/object.h"

namespace henge {

// The greatest term. This bound lets every ballot fit a signed 64-bit integer.
inline constexpr Term kTermMax{INT32_MAX};

constexpr uint64_t BallotOf(Term term, uint32_t number) { return uint64_t{term.value()} << 32 | number; }
constexpr Term TermOf(uint64_t ballot) { return Term(static_cast<uint32_t>(ballot >> 32)); }

// Returns a record of `key` that holds only `version`, with `ballot` as its dot and timestamp.
Object RecordUnder(uint64_t ballot, const RecordKey& key, Sibling version);

// Returns the key of the record in which a replica stores the newest election term that it has promised for the
// partition. That record's ballot consists of the term and the candidate's id. As it is an ordinary record, moves,
// repairs and the rebuilding of a lost disk copy promises along with the data (T9, T10).
RecordKey PromiseKey(PartitionId partition);

// Returns the owners, followed by the other members that hold the partition while it moves.
std::vector<MemberId> HoldersOf(const Ring& ring, PartitionId partition);

// Returns whether the former owners stop holding the partition between two consecutive states because their move has
// come to its end. The new owners have then copied all that the former ones had (P26, P58). That is not so if a holder
// is removed by force.
bool EndsMoveAsPlanned(const Ring& before, const Ring& now, PartitionId partition);

// Returns how many owners form a quorum: a majority of the partition's replica count N, even if owners were removed by
// force. If fewer owners than that majority are left, all of them are needed (T10, P59).
size_t QuorumOf(const Ring& ring, PartitionId partition);

// Returns whether the agreeing members, `all`, are a quorum of the partition. While the partition moves, they must be a
// quorum of both its old and its new owners (T10). `whole` is the subset of `all` that has lost no data. Only that
// subset counts among the current owners (T9).
bool IsQuorum(const Ring& ring, PartitionId partition, std::span<const MemberId> whole, std::span<const MemberId> all);

}  // namespace henge
