// Answers a read of a cache without its owners: each key is a miss, which is never wrong. On the sequencer's loop.
#pragma once

#include <optional>
#include <string>

#include "commands/command_runner.h"
#include "core/model/messages/messages.h"
#include "sequencer/cache/cache_holder.h"

namespace henge {

// The clients that get the reply to a job. A query's `delta` counts the equal reads that share it.
inline uint64_t ReadersOf(const ClientRequest& job) {
  return 1 + (job.op == ClientOp::kQuery && job.delta > 0 ? static_cast<uint64_t>(job.delta) : 0);
}

// The encoded result. None for a job that needs more than reads of single keys.
std::optional<std::string> RunAsMisses(const ClientRequest& job, int64_t now_ms, CommandRunner& runner,
                                       CacheMetrics& metrics);

}  // namespace henge
