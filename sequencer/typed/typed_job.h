// One attempt of a job at this node's sequencer.
//
// Lives in the coroutine of that attempt, on the sequencer's loop. Its result goes straight into the call's reply.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "sequencer/typed/job_keyspace.h"
#include "sequencer/typed/key_loader.h"
#include "sequencer/waiters/waiting_lines.h"

namespace henge {

struct TypedJob {
  enum class Stage : uint8_t {
    kNew,
    kLacksCapacity,   // in the open batch
    kLacksKeys,       // those in `held` have to be loaded (T37)
    kAwaitsCut,       // it has met a key that a cut of another site may have filled only in part (S32)
    kHasOverdue,      // the expired fields of those in `overdue` have to go
    kIsLong,          // it may begin its long run
    kGivesWay,        // until `awaited`: it has met a key that is reserved for a waiter
    kHasResult,       // it must not run, and may be answered once all earlier batches are committed
    kAwaitsMajority,  // until `awaited`
    kEnded,           // it may be answered at once
  };
  enum class Effect : uint8_t {
    kNone,
    kWrote,       // in this attempt
    kLostResult,  // an earlier attempt has run, and its result was not kept
  };

  const SequencedCallPtr& call;  // the coroutine keeps it
  KeyLoaderPtr loader;
  Stage stage = Stage::kNew;
  Effect effect = Effect::kNone;
  std::optional<StatusCompletion> awaited = {};
  size_t commands_max = SIZE_MAX;  // that a run begins
  int cold_runs = 0;               // that have met keys which were not loaded
  size_t keys_of_cold_runs = 0;
  // The same in each run, so that a script asks for the same keys again.
  int64_t now_ms = 0;
  uint64_t seed = 0;
  std::vector<LoadedKeyPtr> held = {};
  std::vector<JobKeyspace::Use> overdue = {};
  std::vector<ChannelMessage> messages = {};  // of a read: they go with its reply
  std::shared_ptr<void> cache_capacity = {};  // that its writes will take

  std::shared_ptr<void> busy = {};  // from the beginning of a long run on

  LargeWork::Token large = {};  // once that has used many keys
  bool has_long_turn = false;
  Duration client_delay{0};  // for so long the client's node holds the reply (T61) or a retry back
  // For the waiting lines:
  std::shared_ptr<void> claim = {};                      // until a claim has run
  MonotonicTime gives_way_until = MonotonicTime::max();  // set when it first does
  std::vector<StatusCompletion> served = {};             // the waiters for the keys that it has changed

  const CommandJob& commands() const { return call->job; }
  JobResult& result() const { return call->reply.result; }
  bool mutates() const { return IsMutation(call->request.op); }
  bool HasRun() const { return stage == Stage::kAwaitsMajority || stage == Stage::kEnded; }

  MonotonicTime BeginBy() const { return std::min(call->deadline, call->request.valid_until.value_or(call->deadline)); }
  // The end of a pause of at most `most`, after which there is still time to begin.
  MonotonicTime PauseUntil(MonotonicTime now, Duration most) const {
    return now + std::min(most, (BeginBy() - now) * 3 / 4);
  }

  bool Is(WaitStep step) const { return commands().wait.has_value() && commands().wait->step == step; }
  WaiterId waiter() const { return {call->key.partition, commands().wait->sender, commands().wait->number}; }
  std::optional<WaiterId> claimant() const { return Is(WaitStep::kClaim) ? std::optional(waiter()) : std::nullopt; }

  // `kept` is the result of an earlier attempt, as the log of batches has it.
  void TakeEarlierResult(std::string_view kept) {
    absl::StatusOr<JobResult> earlier = JobResult::Decode(kept);
    effect = earlier.ok() ? Effect::kNone : Effect::kLostResult;
    if (earlier.ok()) result() = *std::move(earlier);
    stage = Stage::kHasResult;
  }
  void AwaitMajority(StatusCompletion completion) {
    awaited = std::move(completion);
    stage = Stage::kAwaitsMajority;
  }
  void EndAtOnce(JobResult reply) {
    result() = std::move(reply);
    stage = Stage::kEnded;
  }
};

}  // namespace henge
