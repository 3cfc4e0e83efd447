#include "node/shards/swap_member.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/swaps/swap_driver.h"
#include "core/base/status_macros.h"
#include "core/model/tablets/split_changes.h"
#include "core/runtime/timer_await.h"
#include "node/shards/node.h"
#include "replica/disk_admission.h"

namespace henge {
namespace {

constexpr Duration kSwapStatePollInterval = std::chrono::milliseconds(1);

bool KnowsStateOf(const SwapCall& call, const ClusterState& state) {
  if (call.step == SwapStep::kCheckDisk) return true;
  if (call.split.has_value()) {
    const TabletSplit* const split = FindSplit(state, *call.split);
    if (split == nullptr || !call.partition.has_value() || !split->Involves(*call.partition)) return false;
    // No new attempt to copy the tablet may begin while it is paused. The new attempt could erase the finished copy
    // that is about to replace the tablet (T62).
    if (call.step == SwapStep::kTrack) return split->pause == 0;
    return (call.step != SwapStep::kQuiet && call.step != SwapStep::kSettle) || split->pause == call.number;
  }
  if (call.step == SwapStep::kSwapped) {
    const Bucket* const bucket = state.FindBucket(call.source);
    return state.IsDropped(call.source) || (call.number != 0 && bucket != nullptr && bucket->exchange >= call.number);
  }
  const BucketSwap* const swap = state.FindSwap(call.source);
  if (call.step == SwapStep::kQuiet) return swap != nullptr && swap->pause == call.number;
  const bool is_paused = swap != nullptr && swap->pause != 0;
  if (call.step == SwapStep::kTrack && is_paused && state.FindBucket(swap->source)->cache.has_value()) return false;
  return call.step == SwapStep::kProgress || (swap != nullptr && swap->copy.has_value());
}

}  // namespace

void SwapMember::Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) {
  absl::StatusOr<SwapCall> call = SwapCall::Decode(body);
  if (!call.ok()) return reply(call.status());
  if (node_.ring()->state().FindMember(from) == nullptr) return reply(absl::PermissionDeniedError("it is no member"));
  tasks_.Spawn(Reply(*std::move(call), deadline, std::move(reply)));
}

Task<void> SwapMember::Reply(SwapCall call, MonotonicTime deadline, ReplyFn reply) {
  Task<Answer> finding = Find(std::move(call), deadline);
  const Answer answer = co_await finding;
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->Encode());
}

Task<absl::Status> SwapMember::AwaitState(const SwapCall* call, MonotonicTime deadline) {
  while (!KnowsStateOf(*call, node_.ring()->state())) {
    if (home_.clock.Now() >= deadline) co_return absl::UnavailableError("it has another cluster state");
    co_await SleepUntil(home_.executor, home_.clock.Now() + kSwapStatePollInterval);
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
  if (call.step == SwapStep::kShards) co_return SwapAnswer{.left = static_cast<uint64_t>(node_.shard_count())};
  if (absl::Status known = co_await AwaitState(&call, deadline); !known.ok()) co_return known;
  if (const std::optional<PartitionId> partition = call.partition; partition.has_value()) {
    Task<Answer> asking = AskPartition(std::move(call), *partition, deadline);
    co_return co_await asking;
  }
  if (call.step > SwapStep::kProgress) co_return absl::InvalidArgumentError("the call names no partition");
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
  if (const std::optional<PartitionId> home = source->tablets.home(); home.has_value() && !only.has_value())
    only = node_.ShardOfPartition(*home);
  Answer answer = absl::FailedPreconditionError("it has restarted with fewer shards, so the copy begins again");
  for (int index = 0; index < node_.shard_count(); ++index) {
    if (only.value_or(index) != index) continue;
    const Completion<Answer> asking =
        AskShard(index, [call](Shard& shard, AnswerFn done) { shard.ServeSwap(call, std::move(done)); });
    answer = co_await asking;
    if (!answer.ok()) break;
    if (call.step == SwapStep::kTrack && call.shard.has_value()) answer->left = node_.shard_count() - 1 - index;
  }
  if (answer.ok() && call.step == SwapStep::kProgress) answer->progress = driver_.ProgressOf(call.source);
  co_return answer;
}

absl::Status SwapMember::CheckDiskSpace(uint64_t bytes) const {
  HENGE_RETURN_IF_ERROR(CheckDisk(engine_.disk_class(), WriteClass::kCopy));
  const uint64_t free_bytes = engine_.figures().free_bytes;
  const uint64_t available = free_bytes - std::min(free_bytes, free_bytes_kept_);
  if (bytes <= available) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the split needs up to ", (bytes >> 20) + 1,
                                                   " MiB, and its disk has room for ", available >> 20,
                                                   " MiB: free space there, or add a member"));
}

Task<SwapMember::Answer> SwapMember::AskPartition(SwapCall call, PartitionId partition, MonotonicTime deadline) {
  const SwapStep step = call.step;
  absl::Status status;
  if (step == SwapStep::kCheckDisk && call.taken > 0) status = CheckDiskSpace(call.taken);
  if (step == SwapStep::kLastChanges) {
    const TabletMap only = TabletMap::Together(partition);
    const std::vector<PartitionId> pending = co_await node_.pending_batches().AwaitApplied(&only, deadline);
    if (!pending.empty()) status = absl::UnavailableError("a batch is still pending there");
  }
  if (!status.ok()) co_return status;
  const Completion<Answer> asking =
      AskShard(node_.ShardOfPartition(partition),
               [call = std::move(call), disk = engine_.disk_class()](Shard& shard, AnswerFn done) mutable {
                 if (call.step == SwapStep::kStore) return shard.StoreCopies(std::move(call), disk, std::move(done));
                 shard.ServeSwap(call, std::move(done));
               });
  Answer answer = co_await asking;
  if (answer.ok() && step == SwapStep::kCheckDisk)
    answer->left = BytesOfTablets(engine_, node_.ring()->state(), partition);
  co_return answer;
}

}  // namespace henge
