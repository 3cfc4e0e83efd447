// Asks the holders what earlier terms have left in doubt (T8). On the sequencer's loop.
#pragma once

#include <optional>
#include <string>

#include "sequencer/typed/key_loader.h"

namespace henge {

// Gives the last batches of earlier terms a majority, so that no half of one turns up later. A term begins with this.
Task<absl::Status> SettleEarlierTerms(KeyLoaderPtr loader);

// The kept result, if an earlier attempt of `call` has run; a majority then has its records. None if no attempt ever
// takes effect. UNKNOWN if that can't be told any more, UNAVAILABLE if not now.
Task<absl::StatusOr<std::optional<std::string>>> RecallJob(KeyLoaderPtr loader, SequencedCallPtr call);

}  // namespace henge
