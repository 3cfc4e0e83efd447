#include "sequencer/entries/window_reads.h"

#include <chrono>
#include <utility>
#include <vector>

#include "core/model/messages/ballots.h"

namespace henge {
namespace {

using WindowAnswer = Completion<absl::StatusOr<PeerReply>>;

// The timeouts of the first and the last attempt to read another node's entry (a stored batch). The first is short,
// because a request may be lost. The last suffices for the largest entry on a slow link.
constexpr Duration kFirstFetchTimeout = std::chrono::milliseconds(250);
constexpr Duration kLastFetchTimeout = std::chrono::seconds(16);
constexpr int kFetchTimeoutGrowth = 4;

WindowAnswer AskHolder(SequencerCore* core, MemberId holder, PeerRequest request, Duration timeout) {
  WindowAnswer answer;
  auto answered = [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); };
  const MonotonicTime deadline = core->env.clock.Now() + timeout;
  if (holder == core->self) {
    core->ask_replica(std::move(request), deadline, std::move(answered));
  } else {
    core->env.transport.Call(holder, std::move(request), deadline, std::move(answered));
  }
  return answer;
}

WindowAnswer AskForRecord(SequencerCore* core, MemberId holder, const RecordKey& key, Duration timeout) {
  ReadRequest read{.key = key,
                   .epoch = core->ring->Epoch(key.partition),
                   .for_exchange = true,
                   .era = core->reaping.eras.Now(key.partition)};
  return AskHolder(core, holder, std::move(read), timeout);
}

}  // namespace

Task<absl::StatusOr<Entry>> FetchEntry(SequencerCore* core, MemberId holder, PartitionId partition, size_t index) {
  for (Duration timeout = kFirstFetchTimeout;; timeout *= kFetchTimeoutGrowth) {
    const WindowAnswer asking = AskForRecord(core, holder, EntryRecordKey(partition, index), timeout);
    const absl::StatusOr<PeerReply> answer = co_await asking;
    if (answer.ok()) co_return Entry::FromRecord(std::get<ReadReply>(*answer).object);
    if (!absl::IsDeadlineExceeded(answer.status()) || timeout >= kLastFetchTimeout) co_return answer.status();
    if (core->reach.IsSilent(holder, PeerReach::kSilence, core->env.clock.Now())) co_return answer.status();
  }
}

Task<void> RepairWindow(SequencerCore* core, PartitionId partition) {
  std::vector<std::pair<size_t, WindowAnswer>> asked;
  for (const MemberId holder : HoldersOf(*core->ring, partition)) {
    if (holder == core->self || core->reach.IsSilent(holder, PeerReach::kSilence, core->env.clock.Now())) continue;
    for (size_t index = 0; index < kEntryWindowSize; ++index) {
      asked.emplace_back(index, AskForRecord(core, holder, EntryRecordKey(partition, index), kFirstFetchTimeout));
    }
  }
  for (const auto& [index, asking] : asked) {
    absl::StatusOr<PeerReply> answer = co_await asking;
    if (!answer.ok() || !std::get<ReadReply>(*answer).found) continue;
    ReadReply& read = std::get<ReadReply>(*answer);
    MergeRequest merge{.key = EntryRecordKey(partition, index),
                       .epoch = core->ring->Epoch(partition),
                       .object = std::move(read.object),
                       .cause = MergeCause::kTerm,
                       .era = read.era};
    const WindowAnswer merging = AskHolder(core, core->self, std::move(merge), kLastFetchTimeout);
    const absl::StatusOr<PeerReply> merged = co_await merging;
    if (!merged.ok()) co_return;
  }
}

}  // namespace henge
