// The steps of a mint that Replica and HintKeeper share (P2-P9).
//
// The caller runs on the shard's loop, and enqueues the local commit of the result in the same step (P6).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/model/versions/conflict.h"
#include "core/model/versions/mint.h"
#include "core/runtime/local_replica.h"
#include "core/runtime/random.h"
#include "replica/stamp_source.h"

namespace henge {

// Draws a lifetime that differs from the present one (P3).
void DrawLifetime(Random& random, Minter* minter);

// The version with the command's op_id that makes a mint needless. Null if there is none, if the command is of a later
// attempt, or if it asks for a second mint.
const Sibling* FindFormerMint(const MintCommand& command, const Object& base);

// Returns the vector that covers the versions of `base` which the command replaces.
const VersionVector& ReplacedBy(const MintCommand& command, const Object& base);

// Checks the command against its base before the mint. It fails if the op_id belongs to another mutation (P8), a later
// attempt has minted (P62), or the condition doesn't hold. It also fails if there is no valid stamp (P9), or the record
// would be too large (P38), or if its client has left (P51).
absl::Status CheckMutation(const MintCommand& command, const Object& base, ConflictPolicy conflict,
                           const StampSource& stamps, int64_t wall_ms);

struct MintedVersion {
  Minted version;
  std::string encoded;
  MintResult result;
};
// Mints the command's mutation, and moves it out of the command. Call CheckMutation() first.
MintedVersion MintOver(Object base, const std::optional<Mark>& mark, ConflictPolicy conflict, int64_t wall_ms,
                       MintCommand* command, StampSource* stamps, Minter* minter);

// The result that describes the version `dot` of `object` to the coordinator.
MintResult MintResultOf(const Object& object, const Dot& dot, const Context& client, std::string encoded,
                        int64_t wall_ms);

}  // namespace henge
