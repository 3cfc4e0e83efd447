// Serves one page of a range (RunRange of get_operation.h).
//
// Each round is a quorum read of as many records as fit into the page. If some of the records are deleted or expired,
// further rounds read more. The number of rounds is limited, so a page may be short or empty. The page's cursor then
// tells how far the read has come.
//
// A round reserves memory for its answers before it knows their size. Most ranges are small, so a busy shard first asks
// for few bytes, and for more only if they were too few (docs/internals/design/0017-read-memory.md).
#include <algorithm>
#include <optional>
#include <utility>

#include "coordinator/bounded_read.h"
#include "coordinator/get_operation.h"
#include "coordinator/pacing/patience.h"
#include "coordinator/range/range_plan.h"
#include "coordinator/range/range_round.h"
#include "coordinator/replies.h"
#include "coordinator/scan/scan_parts.h"
#include "core/model/quorum/range_merge.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

constexpr int kRangeRoundsMax = 5;
// Each further round asks for kRangeGrowth times as many records as the previous one, and for at least
// kFurtherRecordsMin.
constexpr uint32_t kRangeGrowth = 4;
constexpr uint32_t kFurtherRecordsMin = 256;

// A round whose bytes were too few for the page is followed by one with this many times as many.
constexpr uint32_t kRangeBytesGrowth = 8;

// Returns the most bytes that a round may ask for without knowing that it needs them. Such guesses save rounds, but
// must leave room for many small ranges, and for gets.
uint32_t AffordableRoundBytes(CoordinatorCore& core) {
  const auto has_free = [&core](size_t eighths) {
    ReadBudget::Ticket trial;
    return core.reading.Cover(&trial, core.options.in_flight_bytes_max / 8 * eighths);
  };
  if (has_free(6)) return kRangeBytesMax;
  return has_free(3) ? kRangeRoundBytesMin * kRangeBytesGrowth : kRangeRoundBytesMin;
}

size_t WireBytesOf(const RangeEntry& entry) {
  size_t bytes = entry.key.size() + entry.context.size() + kFieldWireBytes;
  for (const std::string& value : entry.values) bytes += value.size() + kFieldWireBytes;
  return bytes;
}

// Builds one page of a range. It lives in the frame of RunRange.
class RangePage {
 public:
  RangePage(CorePtr core, PeerHandler& replicas, RangePlan plan, CheckedRequest read, bool keys_only,
            RangeResult* result)
      : core_(std::move(core)),
        replicas_(replicas),
        plan_(std::move(plan)),
        read_(std::move(read)),
        keys_only_(keys_only),
        open_(plan_.keys),
        result_(*result) {}

  Task<absl::Status> Fill() {
    const MonotonicTime began = core_->env.clock.Now();
    const MonotonicTime last_round_by = began + (read_.deadline - began) / 2;
    for (int round = 0; round < kRangeRoundsMax; ++round) {
      absl::StatusOr<MergedRange> merged = co_await ReadPatiently();
      if (!merged.ok() && round == 0) co_return merged.status();
      // If a later round fails, the client gets the records found so far. It meets the error when it asks for the next
      // page.
      if (!merged.ok()) break;
      const bool lacked_bytes = merged->records.size() < open_.limit && round_bytes_ < plan_.bytes_max;
      if (!Take(*std::move(merged)) || core_->env.clock.Now() >= last_round_by) break;
      open_.ResumeAfter(last_);
      if (lacked_bytes) {
        round_bytes_ *= kRangeBytesGrowth;
      } else {
        open_.limit = std::clamp(open_.limit * kRangeGrowth, kFurtherRecordsMin, kRangeKeysMax);
      }
    }
    result_.cursor = RangeCursorAfter(plan_, result_, last_, core_->ring->state().level);
    co_return absl::OkStatus();
  }

 private:
  // Runs Read(). If the page's first read finds no quorum and the client can't ask another node (`patient`), retries
  // until the deadline.
  Task<absl::StatusOr<MergedRange>> ReadPatiently() {
    std::optional<Admission::Ticket> place;
    for (int repeats = 0;; ++repeats) {
      absl::StatusOr<MergedRange> merged = co_await Read();
      if (!read_.patient || !last_.empty() || !absl::IsUnavailable(merged.status())) co_return merged;
      if (!place.has_value()) place.emplace(core_->persisting.Enter(0));
      if (!place->admitted()) co_return merged;
      const MonotonicTime again = core_->env.clock.Now() + PauseBeforeRepeat(/*refused=*/true, repeats, Duration{0});
      if (again >= read_.deadline) co_return absl::DeadlineExceededError(merged.status().message());
      ++core_->figures.repeats;
      co_await SleepUntil(core_->env.executor, again);
    }
  }

  // Runs rounds until one has found room for its answers, and merges those.
  Task<absl::StatusOr<MergedRange>> Read() {
    round_bytes_ = std::min(plan_.bytes_max, std::max(round_bytes_, AffordableRoundBytes(*core_)));
    size_t answer_bytes = round_bytes_;
    const PartitionId partition = read_.key.partition;
    // A tiny range needs no room, so it must not queue behind large ones. An owner finds out cheaply whether it is one.
    bool may_peek = core_->ring->IsOwner(partition, core_->options.self);
    for (Era era = core_->EraOf(partition);;) {
      ReadBudget::Ticket room;
      const auto quorum = static_cast<uint32_t>(read_.quorum);
      const size_t needed = bytes_ + answer_bytes * quorum;
      const bool has_room = core_->reading.Cover(&room, needed);
      // The entries of a page that waits would lie in memory uncounted, so it ends early instead.
      if (!has_room && bytes_ > 0) co_return absl::ResourceExhaustedError("there is no room for a longer page");
      const bool peeks = std::exchange(may_peek, false) && !has_room;
      if (!has_room && !peeks) {
        const auto turn = AwaitRoom(core_->reading, needed, nullptr, read_.deadline);
        absl::StatusOr<ReadBudget::Ticket> given = co_await turn;
        if (!given.ok()) co_return given.status();
        room = *std::move(given);
      }
      ScanRequest request{.partition = partition, .epoch = core_->ring->Epoch(partition), .cursor = {}};
      request.bytes_max = peeks ? uint32_t{ReadBudget::kSmallRecordBytes} / quorum : round_bytes_;
      request.era = era;
      request.range = open_;
      // While a partition moves, it has an old and a new list of owners, perhaps of different lengths. The new list may
      // have taken over since the request chose its read quorum, so the quorum is adjusted (P59).
      read_.quorum = core_->ring->QuorumOfRound(partition, read_.quorum);
      RangeRound round(core_, replicas_, read_, std::move(request), &room, bytes_);
      const absl::Status status = co_await round.Run();
      // An answer ends with a whole record, which may be far larger than the bytes that were asked for.
      if (!status.ok() && round.lacking_bytes() > 0 && core_->env.clock.Now() < read_.deadline) {
        answer_bytes = std::max(answer_bytes, round.lacking_bytes());
        continue;
      }
      if (const std::optional<Era> raised = round.RaisedEra(); status.ok() && raised.has_value()) {
        era = *raised;
        continue;
      }
      if (status.ok() || last_.empty()) NoteFacts(round);
      if (!status.ok()) co_return status;
      absl::StatusOr<MergedRange> merged =
          MergeRangePages(round.TakePages(), open_, core_->ring->ConflictOf(open_.bucket));
      if (!peeks || !merged.ok() || merged->done || merged->records.size() >= open_.limit) co_return merged;
    }
  }

  // Records in the reply how many replicas have answered `round`. If the page takes several rounds, the reply describes
  // the round in which the fewest owners answered.
  void NoteFacts(const RangeRound& round) {
    ReplyFacts& facts = result_.facts;
    const auto owners = static_cast<uint32_t>(round.owners_answered());
    if (!last_.empty() && facts.answered - facts.fallbacks <= owners) return;
    facts.needed = static_cast<uint32_t>(read_.quorum);
    facts.fallbacks = static_cast<uint32_t>(round.fallbacks_answered());
    facts.answered = owners + facts.fallbacks;
    facts.primaries = owners;
    facts.partial = !read_.strict && owners < facts.needed;
    facts.without_owner = owners == 0 && !read_.strict;
  }

  // Adds the live records of `merged` to the page. Returns true if the page is not full and the range has more keys.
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

  // Adds one record to the page. Returns false instead if the reply would become too large for gRPC.
  bool Add(const MergedRecord& record, const VisibleSiblings& visible, int64_t now_ms) {
    RangeEntry entry{.key = record.key.key, .values = {}, .expires_at_ms = {}, .context = {}};
    if (!keys_only_) {
      entry.expires_at_ms = ExpiriesOf(visible);
      entry.context = SealForClient(*core_, record.key, ContextOfReply(record.object, now_ms));
      for (const Sibling* sibling : visible) entry.values.push_back(sibling->value);
    }
    const size_t bytes = WireBytesOf(entry);
    if (!result_.entries.empty() && bytes_ + bytes > kPageWireBytesMax) return false;
    bytes_ += bytes;
    if (!entry.expires_at_ms.empty()) result_.now_ms = now_ms;
    result_.entries.push_back(std::move(entry));
    return true;
  }

  const CorePtr core_;
  PeerHandler& replicas_;
  const RangePlan plan_;
  CheckedRequest read_;  // The quorum and the deadline, as for a get of the prefix.
  const bool keys_only_;
  RecordRange open_;  // The part of the range that the next round reads.
  RangeResult& result_;
  std::string last_;          // The last key that the page covers. Empty until a round has covered a key.
  size_t bytes_ = 0;          // The size of the page's entries on the wire.
  uint32_t round_bytes_ = 0;  // What a round asks of each replica. It only grows.
};

}  // namespace

Task<RangeResult> RunRange(CorePtr core, RangeQuery query, PeerHandler* replicas) {
  absl::StatusOr<RangePlan> plan = PlanRange(query, *core->ring);
  const ClientRequest get{.bucket = query.bucket,
                          .key = query.prefix,
                          .consistency = query.consistency,
                          .budget = query.budget,
                          .patient = query.patient};
  absl::StatusOr<CheckedRequest> read =
      plan.ok() ? CheckRequest(get, *core->ring, core->options, core->env.clock.Now()) : plan.status();
  if (read.ok() && read->typed) read = absl::UnavailableError("the bucket was replaced by a typed one: try again");
  RangeResult result{.status = read.status(),
                     .facts = MakeReply(*core, absl::OkStatus(), MutationOutcome::kNotApplied).facts};
  if (!read.ok()) co_return result;
  RangePage page(std::move(core), *replicas, *std::move(plan), *std::move(read), query.keys_only, &result);
  result.status = co_await page.Fill();
  co_return result;
}

}  // namespace henge
