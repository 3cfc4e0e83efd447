// Answers a read of a cache when the key's owners are unreachable. Every key is reported as a miss, which is always a
// valid answer for a cache. Runs on the sequencer's loop.
#pragma once

#include <optional>

#include "core/model/messages/sequenced_request.h"
#include "redis/command_runner.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {

// Runs the job against an empty cache. Returns nullopt if the job does more than read single keys.
std::optional<JobResult> RunAsMisses(const SequencedRequest& request, int64_t now_ms, CommandRunner& runner,
                                     CacheMetrics& metrics);

}  // namespace henge
