// Asks a partition's replicas about the writes of earlier sequencers whose outcome is unknown (T8). Runs on the
// sequencer's loop.
#pragma once

#include <optional>
#include <string>

#include "sequencer/typed/key_loader.h"

namespace henge {

// Replicates the last batches of earlier sequencers to a majority, so that a part of such a batch can't surface later
// without the rest. Every new sequencer begins with this step.
Task<absl::Status> SettleEarlierTerms(KeyLoaderPtr loader);

// Returns the kept result if an earlier attempt of `call` has run, after ensuring that a majority has its records.
// Returns nullopt if no earlier attempt can ever take effect. Fails with UNKNOWN if nobody can tell any more, and with
// UNAVAILABLE if a later try may tell.
Task<absl::StatusOr<std::optional<std::string>>> RecallJob(KeyLoaderPtr loader, SequencedCallPtr call);

}  // namespace henge
