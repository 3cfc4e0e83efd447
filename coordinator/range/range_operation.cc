// Serves one page of a range (RunRange of get_operation.h).
//
// A round reads as many records as the page has room for. If some of them are deleted or expired, further rounds read
// more. Their number is bounded, so a page may be short or empty, and its cursor then says how far it has come.
#include <algorithm>
#include <optional>
#include <utility>

#include "coordinator/bounded_read.h"
#include "coordinator/get_operation.h"
#include "coordinator/pacing/patience.h"
#include "coordinator/range/range_merge.h"
#include "coordinator/range/range_plan.h"
#include "coordinator/range/range_round.h"
#include "coordinator/replies.h"
#include "coordinator/scan/scan_parts.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr int kRangeRoundsMax = 5;
// Each further round asks for so many times the records of the one before, and for a few hundred in any case.
constexpr uint32_t kRangeGrowth = 4;
constexpr uint32_t kFurtherRecordsMin = 256;

size_t WireBytesOf(const RangeEntry& entry) {
  size_t bytes = entry.key.size() + entry.context.size() + kFieldWireBytes;
  for (const std::string& value : entry.values) bytes += value.size() + kFieldWireBytes;
  return bytes;
}

// One page under way. It lives in the frame of RunRange.
class RangePage {
 public:
  RangePage(CorePtr core, PeerHandler& replicas, RangePlan plan, RangeResult* result)
      : core_(std::move(core)), replicas_(replicas), plan_(std::move(plan)), open_(plan_.keys), result_(*result) {}

  Task<absl::Status> Fill() {
    const MonotonicTime began = core_->env.clock.Now();
    const MonotonicTime last_round_by = began + (plan_.read.deadline - began) / 2;
    for (int round = 0; round < kRangeRoundsMax; ++round) {
      absl::StatusOr<MergedRange> merged = co_await ReadPatiently();
      if (!merged.ok() && round == 0) co_return merged.status();
      // The client gets what the earlier rounds have found, and the error with its next page.
      if (!merged.ok() || !Take(*std::move(merged)) || core_->env.clock.Now() >= last_round_by) break;
      open_.ResumeAfter(last_);
      open_.limit = std::clamp(open_.limit * kRangeGrowth, kFurtherRecordsMin, kRangeKeysMax);
    }
    if (!last_.empty()) result_.cursor = SealRangeCursor(plan_, last_);
    co_return absl::OkStatus();
  }

 private:
  // Repeats a round that has found no quorum, if the client can't ask another node.
  Task<absl::StatusOr<MergedRange>> ReadPatiently() {
    std::optional<Admission::Ticket> place;
    for (int repeats = 0;; ++repeats) {
      absl::StatusOr<MergedRange> merged = co_await Read();
      if (!plan_.read.patient || !last_.empty() || !absl::IsUnavailable(merged.status())) co_return merged;
      if (!place.has_value()) place.emplace(core_->persisting.Enter(0));
      if (!place->admitted()) co_return merged;
      const MonotonicTime again = core_->env.clock.Now() + PauseBeforeRepeat(/*refused=*/true, repeats, Duration{0});
      if (again >= plan_.read.deadline) co_return absl::DeadlineExceededError(merged.status().message());
      ++core_->figures.repeats;
      co_await SleepUntil(core_->env.executor, again);
    }
  }

  Task<absl::StatusOr<MergedRange>> Read() {
    ReadBudget::Ticket room;
    const size_t bytes = size_t{plan_.bytes_max} * static_cast<size_t>(plan_.read.quorum);
    if (!core_->reading.Cover(&room, bytes)) {
      const auto turn = AwaitRoom(core_->reading, bytes, nullptr, plan_.read.deadline);
      absl::StatusOr<ReadBudget::Ticket> given = co_await turn;
      if (!given.ok()) co_return given.status();
      room = *std::move(given);
    }
    const PartitionId partition = plan_.read.key.partition;
    for (Era era = core_->EraOf(partition);;) {
      ScanRequest request{.partition = partition, .epoch = core_->ring->Epoch(partition), .cursor = {}};
      request.bytes_max = plan_.bytes_max;
      request.era = era;
      request.range = open_;
      // The lists of a move may have changed places since the request chose its R (P59).
      plan_.read.quorum = core_->ring->QuorumOfRound(partition, plan_.read.quorum);
      RangeRound round(core_, replicas_, plan_.read, std::move(request));
      const absl::Status status = co_await round.Run();
      if (const std::optional<Era> raised = round.RaisedEra(); status.ok() && raised.has_value()) {
        era = *raised;
        continue;
      }
      if (status.ok() || last_.empty()) NoteFacts(round);
      if (!status.ok()) co_return status;
      co_return MergeRangePages(round.TakePages(), open_, core_->ring->ConflictOf(open_.bucket));
    }
  }

  // The facts of a page are those of its round with the fewest owners.
  void NoteFacts(const RangeRound& round) {
    ReplyFacts& facts = result_.facts;
    const auto owners = static_cast<uint32_t>(round.owners_answered());
    if (!last_.empty() && facts.answered - facts.fallbacks <= owners) return;
    facts.needed = static_cast<uint32_t>(plan_.read.quorum);
    facts.fallbacks = static_cast<uint32_t>(round.fallbacks_answered());
    facts.answered = owners + facts.fallbacks;
    facts.primaries = owners;
    facts.partial = !plan_.read.strict && owners < facts.needed;
    facts.without_owner = owners == 0 && !plan_.read.strict;
  }

  // Returns whether the page has room for more, and more may follow.
  bool Take(MergedRange merged) {
    const int64_t now_ms = core_->env.clock.WallNow().time_since_epoch().count();
    for (MergedRecord& record : merged.records) {
      const VisibleSiblings visible = VisibleAt(record.object, now_ms);
      if (!visible.empty() && (IsFull() || !Add(record, visible, now_ms))) return false;
      last_ = std::move(record.key.key);
    }
    result_.done = merged.done;
    if (!merged.done) last_ = std::move(merged.last);
    return !merged.done && !IsFull();
  }

  bool IsFull() const { return result_.entries.size() >= plan_.keys.limit || bytes_ >= plan_.bytes_max; }

  // False if the reply would become too large for gRPC.
  bool Add(const MergedRecord& record, const VisibleSiblings& visible, int64_t now_ms) {
    RangeEntry entry{.key = record.key.key,
                     .values = {},
                     .expires_at_ms = ExpiriesOf(visible),
                     .context = SealForClient(*core_, record.key, ReadContext(record.object))};
    for (const Sibling* sibling : visible) entry.values.push_back(sibling->value);
    const size_t bytes = WireBytesOf(entry);
    if (!result_.entries.empty() && bytes_ + bytes > kPageWireBytesMax) return false;
    bytes_ += bytes;
    if (!entry.expires_at_ms.empty()) result_.now_ms = now_ms;
    result_.entries.push_back(std::move(entry));
    return true;
  }

  const CorePtr core_;
  PeerHandler& replicas_;
  RangePlan plan_;
  RecordRange open_;  // what the next round reads
  RangeResult& result_;
  std::string last_;  // the last key that the page covers; empty until a round has covered one
  size_t bytes_ = 0;  // of the entries
};

}  // namespace

Task<RangeResult> RunRange(CorePtr core, RangeQuery query, PeerHandler* replicas) {
  absl::StatusOr<RangePlan> plan = PlanRange(query, *core->ring, core->options, core->env.clock.Now());
  RangeResult result{.status = plan.status(),
                     .cursor = std::move(query.cursor),
                     .facts = MakeReply(*core, absl::OkStatus(), MutationOutcome::kNotApplied).facts};
  if (!plan.ok()) co_return result;
  RangePage page(std::move(core), *replicas, *std::move(plan), &result);
  result.status = co_await page.Fill();
  co_return result;
}

}  // namespace henge
