// Ballots, the records that carry them, and the quorum that decides on them
// (docs/internals/design/0060-linearizable-keys.md).
//
// Pure. A ballot is a term above a number. It stands in the place of a version's stamp, so the merge of two records
// keeps the greater ballot.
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

// With it, each ballot fits a signed number of 64 bits.
inline constexpr Term kTermMax{INT32_MAX};

constexpr uint64_t BallotOf(Term term, uint32_t number) { return uint64_t{term.value()} << 32 | number; }
constexpr Term TermOf(uint64_t ballot) { return Term(static_cast<uint32_t>(ballot >> 32)); }

// The record of `key` whose one version is `version`, under `ballot`.
Object RecordUnder(uint64_t ballot, const RecordKey& key, Sibling version);

// A promise is a record of its partition, whose ballot is the term and the candidate's id. So moves, repairs and the
// rebuilding of a lost disk copy promises along with the data (T9, T10).
RecordKey PromiseKey(PartitionId partition);

// The owners, then the other members that hold the partition while it moves.
std::vector<MemberId> HoldersOf(const Ring& ring, PartitionId partition);

// How many owners decide. A list that has lost members needs as many as a full one of its own N, or all (T10, P59).
size_t QuorumOf(const Ring& ring, PartitionId partition);

// Whether the holders that have agreed are a quorum in both lists of the partition (T10). `whole` are those among `all`
// that have lost no data. Only they count as owners (T9).
bool IsQuorum(const Ring& ring, PartitionId partition, std::span<const MemberId> whole, std::span<const MemberId> all);

}  // namespace henge
