#include "node/shards/pending_batches.h"

#include <algorithm>
#include <utility>

#include "core/model/messages/seek_message.h"
#include "node/shards/node.h"

namespace henge {
namespace {

// Runs `ask(sequencer, answer)` on a shard's loop. Calling `answer` completes the result on the control loop.
template <class Answer, class Ask>
Completion<Answer> AskSequencer(Node& node, int shard, Ask ask) {
  Completion<Answer> answered;
  auto answer = [&node, answered](Answer value) {
    node.executor(0).Post([into = answered, value = std::move(value)]() mutable { into.Set(std::move(value)); });
  };
  node.executor(shard).Post([&node, shard, ask, answer] { ask(node.shard(shard).sequencer(), answer); });
  return answered;
}

}  // namespace

Task<std::vector<PartitionId>> PendingBatches::AwaitApplied(const TabletMap* of, MonotonicTime deadline) {
  std::vector<PartitionId> pending;
  if (of != nullptr && !of->is_per_slot()) {
    const TabletMap& tablets = *of;
    std::vector<Completion<bool>> of_tablets;
    for (const Tablet& tablet : tablets.listed()) {
      of_tablets.push_back(AskSequencer<bool>(node_, ShardOf(tablet.partition, node_.shard_count()),
                                              [tablet, deadline](Sequencer& sequencer, auto answer) {
                                                sequencer.AwaitApplied(tablet.partition, deadline, std::move(answer));
                                              }));
    }
    for (size_t i = 0; i < of_tablets.size(); ++i) {
      const bool applied = co_await of_tablets[i];
      if (!applied) pending.push_back(tablets[i].partition);
    }
    co_return pending;
  }
  std::vector<Completion<std::vector<PartitionId>>> waits;
  waits.reserve(node_.shard_count());
  for (int shard = 0; shard < node_.shard_count(); ++shard) {
    waits.push_back(AskSequencer<std::vector<PartitionId>>(node_, shard, [deadline](Sequencer& sequencer, auto answer) {
      sequencer.AwaitAllApplied(deadline, std::move(answer));
    }));
  }
  for (const Completion<std::vector<PartitionId>>& waiting : waits) {
    const std::vector<PartitionId> of_shard = co_await waiting;
    pending.insert(pending.end(), of_shard.begin(), of_shard.end());
  }
  co_return pending;
}

Task<void> PendingBatches::FollowBatches(MonotonicTime until) {
  std::vector<Completion<bool>> waits;
  waits.reserve(node_.shard_count());
  for (int shard = 0; shard < node_.shard_count(); ++shard) {
    waits.push_back(AskSequencer<bool>(node_, shard, [until](Sequencer& sequencer, auto answer) {
      sequencer.FollowBatches(until);
      answer(true);
    }));
  }
  for (const Completion<bool>& waiting : waits) co_await waiting;
}

Task<std::vector<BatchSpan>> PendingBatches::Spans() {
  std::vector<BatchSpan> all(kPartitionCount, {.needs = BatchSpan::kUnordered});
  for (int shard = 0; shard < node_.shard_count(); ++shard) {
    const Completion<std::vector<BatchSpan>> asking = AskSequencer<std::vector<BatchSpan>>(
        node_, shard, [](Sequencer& sequencer, auto answer) { answer(sequencer.BatchSpans()); });
    const std::vector<BatchSpan> spans = co_await asking;
    for (size_t p = shard; p < spans.size(); p += node_.shard_count()) all[p] = spans[p];
  }
  co_return all;
}

void PendingBatches::Serve(MemberId from, std::string body, MonotonicTime deadline, ReplyFn reply) {
  const absl::StatusOr<SeekAsk> ask = SeekAsk::Decode(body);
  const RingPtr ring = node_.ring();
  const Bucket* const bucket = ask.ok() ? ring->state().FindBucket(ask->bucket) : nullptr;
  if (bucket == nullptr || !bucket->typed) return seeks_.Serve(from, std::move(body), deadline, std::move(reply));
  tasks_.Spawn(Seek(from, std::move(body), ask->from, deadline, std::move(reply)));
}

// Finds the first partition with an unapplied batch of writes, and only then searches the store. In the opposite order,
// both steps would miss a batch that is applied between them.
Task<void> PendingBatches::Seek(MemberId from, std::string body, PartitionId first, MonotonicTime deadline,
                                ReplyFn reply) {
  int pending = kPartitionCount;
  for (int shard = 0; shard < node_.shard_count(); ++shard) {
    const Completion<int> asking = AskSequencer<int>(
        node_, shard, [first](Sequencer& sequencer, auto answer) { answer(sequencer.FirstPending(first)); });
    const int of_shard = co_await asking;
    pending = std::min(pending, of_shard);
  }
  seeks_.Serve(from, std::move(body), deadline,
               [pending, reply = std::move(reply)](const absl::StatusOr<std::string>& found) mutable {
                 const absl::StatusOr<SeekAnswer> answer = found.ok() ? SeekAnswer::Decode(*found) : found.status();
                 if (!answer.ok()) return reply(answer.status());
                 reply(SeekAnswer{.until = std::min(answer->until, pending)}.Encode());
               });
}

}  // namespace henge
