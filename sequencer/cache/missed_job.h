// Answers a read of a cache without its owners: each key is a miss, which is never wrong. On the sequencer's loop.
#pragma once

#include <optional>

#include "core/model/messages/sequenced_request.h"
#include "redis/command_runner.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {

// None for a job that needs more than reads of single keys.
std::optional<JobResult> RunAsMisses(const SequencedRequest& request, int64_t now_ms, CommandRunner& runner,
                                     CacheMetrics& metrics);

}  // namespace henge
