// Ballots, the records that carry them, and the quorum that decides on them
// (docs/internals/design/0060-linearizable-keys.md).
//
// Pure. A ballot has a term in its upper 32 bits and a sequence number in the lower ones. A record stores it as its
// version's timestamp, so the merge of two records keeps the greater ballot.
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

// Returns the key of the record that holds a partition's promise. That record's ballot is the term and the candidate's
// id. Moves, repairs and the rebuilding of a lost disk thus copy promises along with the data (T9, T10).
RecordKey PromiseKey(PartitionId partition);

// Returns the owners, followed by the other members that hold the partition while it moves.
std::vector<MemberId> HoldersOf(const Ring& ring, PartitionId partition);

// Returns how many owners form a quorum: a majority of the partition's N, even if its list has lost members. A list
// that is shorter than this majority needs all its members (T10, P59).
size_t QuorumOf(const Ring& ring, PartitionId partition);

// Returns whether the agreeing holders, `all`, are a quorum in both lists of a moving partition (T10). `whole` is the
// subset that has lost no data. Only that subset counts in the list of owners (T9).
bool IsQuorum(const Ring& ring, PartitionId partition, std::span<const MemberId> whole, std::span<const MemberId> all);

}  // namespace henge
