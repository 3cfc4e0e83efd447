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

#include "absl/strings/match.h"
#include "core/runtime/read_budget.h"
#include "sequencer/typed/job_keyspace.h"
#include "sequencer/typed/key_loader.h"
#include "sequencer/waiters/waiting_lines.h"

namespace henge {

struct TypedJob {
  enum class Stage : uint8_t {
    kNew,
    kLacksCapacity,   // the open batch is full
    kLacksKeys,       // the keys in `held` must be loaded (T37)
    kLacksDraft,      // the job asks for a range, whose stored records must be read (T69)
    kAwaitsCut,       // another site's changes to one of the job's keys may be only half applied (S32)
    kHasOverdue,      // the expired fields of the keys in `overdue` must be removed
    kIsLong,          // the job may begin to run as a long job, which yields to the loop
    kGivesWay,        // one of the job's keys is reserved for a blocked command, so the job waits for `awaited`
    kLacksRoom,       // the job publishes, and too many messages wait for a member (T67)
    kHasResult,       // the job needs no run, and may be answered once all earlier batches are committed
    kAwaitsMajority,  // the job has run, and may be answered once `awaited` completes
    kEnded,           // the job may be answered at once
  };
  enum class Effect : uint8_t {
    kNone,
    kWrote,       // this attempt has written
    kLostResult,  // an earlier attempt has run, and its result was not kept
  };

  const SequencedCallPtr& call;  // The attempt's coroutine keeps the call alive.
  KeyLoaderPtr loader;
  Stage stage = Stage::kNew;
  Effect effect = Effect::kNone;
  std::optional<StatusCompletion> awaited = {};
  size_t commands_max = SIZE_MAX;  // The maximum number of commands that one run may begin.
  int cold_runs = 0;               // Counts the runs that have met keys that were not loaded.
  size_t keys_of_cold_runs = 0;
  // The seed is the same in every run, and so is the time of a script, so that it asks for the same keys again.
  int64_t now_ms = 0;
  uint64_t seed = 0;
  std::vector<LoadedKeyPtr> held = {};
  std::vector<JobKeyspace::Use> overdue = {};
  // The messages of a read, which are published with its reply. In the stage kLacksRoom, those that the job would
  // publish, without their payloads.
  std::vector<ChannelMessage> messages = {};
  std::shared_ptr<void> cache_capacity = {};  // Reserves the cache memory that the job's writes will take.

  // These three serve a job that asks for a range: its page so far, the keys that were loaded for it, and its memory.
  std::shared_ptr<RangeDraft> draft = {};
  std::vector<LoadedKeyPtr> drafted = {};
  ReadBudget::Ticket page_room = {};

  // Set once the job runs as a long job. While it lives, the replicas are told regularly that this sequencer is alive.
  std::shared_ptr<void> busy = {};

  LargeWork::Token large = {};  // Announces large work once a long run has used many keys.
  bool has_long_turn = false;
  Duration client_delay{0};  // The client's node delays the reply (T61), or a retry, by this long.
  // The job waits for room for its messages until this time, which is set when it first lacks room.
  MonotonicTime awaits_room_until = MonotonicTime::max();
  // The last three fields serve the queues of blocked commands (WaitingLines).
  // Set if the job reruns a blocked command. While it lives, the command keeps its turn in the queue.
  std::shared_ptr<void> claim = {};
  // The job lets blocked commands go first until this time, which is set when it first does so.
  MonotonicTime gives_way_until = MonotonicTime::max();
  // One completion for each changed key that blocked commands wait for. Each is set once those commands are served.
  std::vector<StatusCompletion> served = {};

  const CommandJob& commands() const { return call->job; }
  JobResult& result() const { return call->reply.result; }
  bool mutates() const { return IsMutation(call->request.op); }
  bool HasRun() const { return stage == Stage::kAwaitsMajority || stage == Stage::kEnded; }

  // While a job waits, another one may end a key that has expired. With its old time, the job would find that key gone,
  // and another one with the same expiry alive. Only two kinds of job take that risk, since they might otherwise never
  // end: a script, whose keys may depend on the time, and one that has waited for the removal of expired fields.
  bool KeepsItsTime() const {
    const auto is_script = [](const CommandWords& words) {
      return !words.empty() &&
             (absl::StartsWithIgnoreCase(words[0], "eval") || absl::StartsWithIgnoreCase(words[0], "fcall"));
    };
    return stage == Stage::kHasOverdue || std::ranges::any_of(commands().commands, is_script);
  }

  MonotonicTime BeginBy() const { return std::min(call->deadline, call->request.valid_until.value_or(call->deadline)); }
  // Returns the end of a pause that lasts at most `most`, and still leaves the job time to begin.
  MonotonicTime PauseUntil(MonotonicTime now, Duration most) const {
    return now + std::min(most, (BeginBy() - now) * 3 / 4);
  }

  bool Is(WaitStep step) const { return commands().wait.has_value() && commands().wait->step == step; }
  WaiterId waiter() const { return {call->key.partition, commands().wait->sender, commands().wait->number}; }
  std::optional<WaiterId> claimant() const { return Is(WaitStep::kClaim) ? std::optional(waiter()) : std::nullopt; }

  // Uses `kept` as this attempt's result. `kept` is the result of an earlier attempt, encoded as the BatchLog stores
  // it.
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
