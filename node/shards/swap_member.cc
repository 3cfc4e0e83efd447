#include "node/shards/swap_member.h"

#include <chrono>
#include <utility>

#include "coordinator/swaps/swap_driver.h"
#include "core/runtime/timer_await.h"
#include "node/shards/node.h"

namespace henge {
namespace {

constexpr Duration kSwapStateLookPause = std::chrono::milliseconds(1);

bool KnowsStateOf(const SwapCall& call, const ClusterState& state) {
  if (call.step == SwapStep::kSwapped) return state.IsDropped(call.source);
  const BucketSwap* const swap = state.FindSwap(call.source);
  if (call.step == SwapStep::kQuiet) return swap != nullptr && swap->pause == call.number;
  return call.step == SwapStep::kProgress || (swap != nullptr && swap->copy.has_value());
}

}  // namespace

void SwapMember::Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) {
  const absl::StatusOr<SwapCall> call = SwapCall::Decode(body);
  if (!call.ok()) return reply(call.status());
  if (node_.ring()->state().FindMember(from) == nullptr) return reply(absl::PermissionDeniedError("it is no member"));
  tasks_.Spawn(Reply(*call, deadline, std::move(reply)));
}

Task<void> SwapMember::Reply(SwapCall call, MonotonicTime deadline, ReplyFn reply) {
  const Answer answer = co_await Find(call, deadline);
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->Encode());
}

Task<absl::Status> SwapMember::AwaitState(SwapCall call, MonotonicTime deadline) {
  while (!KnowsStateOf(call, node_.ring()->state())) {
    if (home_.clock.Now() >= deadline) co_return absl::UnavailableError("it has another cluster state");
    co_await SleepUntil(home_.executor, home_.clock.Now() + kSwapStateLookPause);
  }
  co_return absl::OkStatus();
}

Completion<SwapMember::Answer> SwapMember::AskShard(int shard, absl::AnyInvocable<void(Shard&, AnswerFn)> ask) {
  Completion<Answer> answered;
  AnswerFn back = [&loop = home_.executor, answered](Answer answer) {
    loop.Post([into = answered, answer = std::move(answer)]() mutable { into.Set(std::move(answer)); });
  };
  node_.executor(shard).Post([&node = node_, shard, ask = std::move(ask), back = std::move(back)]() mutable {
    ask(node.shard(shard), std::move(back));
  });
  return answered;
}

Task<SwapMember::Answer> SwapMember::Find(SwapCall call, MonotonicTime deadline) {
  if (absl::Status known = co_await AwaitState(call, deadline); !known.ok()) co_return known;
  const RingPtr ring = node_.ring();
  const Bucket* const source = ring->state().FindBucket(call.source);
  const BucketSwap* const swap = ring->state().FindSwap(call.source);
  const bool flushes = call.step == SwapStep::kQuiet && !swap->copy.has_value();
  if (flushes || call.step == SwapStep::kSwapped) {
    for (int shard = 0; shard < node_.shard_count(); ++shard) {
      const Completion<Answer> knowing = AskShard(shard, [](Shard&, AnswerFn answer) { answer(SwapAnswer()); });
      [[maybe_unused]] const Answer known = co_await knowing;
    }
    co_return SwapAnswer();
  }
  if (source == nullptr) co_return absl::UnavailableError("it has another cluster state");
  if (call.step == SwapStep::kLastChanges) {
    const std::vector<PartitionId> pending = co_await node_.pending_batches().AwaitApplied(&source->tablets, deadline);
    if (!pending.empty()) co_return absl::UnavailableError("a batch is still pending there");
  }
  std::optional<int> only = call.shard;
  if (const std::optional<PartitionId> home = source->tablets.home()) only = node_.ShardOfPartition(*home);
  Answer answer = absl::FailedPreconditionError("it has restarted with fewer shards, so the copy begins again");
  for (int index = 0; index < node_.shard_count(); ++index) {
    if (only.value_or(index) != index) continue;
    const Completion<Answer> asking = AskShard(index, [call, bucket = *source](Shard& shard, AnswerFn done) {
      shard.ServeSwap(call, bucket, std::move(done));
    });
    answer = co_await asking;
    if (!answer.ok()) break;
    if (call.step == SwapStep::kTrack && call.shard.has_value()) answer->left = node_.shard_count() - 1 - index;
  }
  if (answer.ok() && call.step == SwapStep::kProgress) answer->progress = driver_.ProgressOf(call.source);
  co_return answer;
}

void Shard::ServeSwap(const SwapCall& call, const Bucket& source,
                      absl::AnyInvocable<void(absl::StatusOr<SwapAnswer>)> done) {
  if (call.step == SwapStep::kProgress) return done(SwapAnswer{.crossed = sequencer_->CrossSlotUses(source)});
  if (call.step == SwapStep::kQuiet) {
    return sequencer_->AwaitQuiet(source.tablets, [done = std::move(done)](const absl::Status& quiet) mutable {
      done(quiet.ok() ? absl::StatusOr<SwapAnswer>(SwapAnswer()) : absl::UnavailableError(quiet.message()));
    });
  }
  if (call.step == SwapStep::kHints) {
    if (KeepsHints()) return done(absl::UnavailableError("it has yet to deliver its hints"));
    return done(SwapAnswer());
  }
  if (call.step == SwapStep::kTrack) {
    converted_.insert_or_assign(call.source, ChangedRecords(call.number));
    return done(SwapAnswer());
  }
  const auto changes = converted_.find(call.source);
  if (changes == converted_.end())
    return done(absl::FailedPreconditionError("it has restarted, so the copy begins again"));
  done(changes->second.Name(call.number, call.taken));
}

}  // namespace henge
