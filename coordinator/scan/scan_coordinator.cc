#include "coordinator/scan/scan_coordinator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/pacing/patience.h"
#include "coordinator/replies.h"
#include "coordinator/scan/scan_parts.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/model/messages/key_state.h"
#include "core/model/messages/seek_message.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/stored_key.h"
#include "core/model/versions/read_edge.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/typed_record.h"

namespace henge {
namespace {

// One owner that hangs may cost this much of a scan, and this share of the time left.
constexpr Duration kAttemptTimeMax = std::chrono::seconds(2);
constexpr int kAttemptShare = 3;
// For so long an owner that failed is asked last.
constexpr Duration kFailureHolds = std::chrono::seconds(10);
// For so long a scan that can do without a silent owner doesn't ask it.
constexpr Duration kSilenceHolds = std::chrono::seconds(4);
// A shorter wait says more about the client's budget than about the owner.
constexpr Duration kSilenceMin = std::chrono::milliseconds(500);

// After so many partitions without a record for the scan, it asks where the next one is; also after the first
// partition.
constexpr size_t kEmptyMin = 16;

// While the answers pass over so many partitions on average, asking costs less than reading them. The scan then asks
// again after each one it reads. Long gaps earn a bounded credit, and short ones use it up.
constexpr int kSparseGapMin = 2;
constexpr int kSparseCreditMax = 32;

// How many owners of `partition` must answer. `quorum` 0: a majority. A bucket's R may exceed the owners.
size_t NeededOf(const Ring& ring, PartitionId partition, uint32_t quorum) {
  const size_t owners = ring.Owners(partition).size();
  return quorum > 0 ? std::min<size_t>(quorum, owners) : owners / 2 + 1;
}

// The greatest answer of the owners of `partition`. A page holds a record at least, however few bytes the client asks
// for.
size_t AnswerBytesMax(const Ring& ring, PartitionId partition, uint32_t quorum, uint32_t bytes_max) {
  return NeededOf(ring, partition, quorum) * std::max<size_t>(bytes_max, kValueBytesMax);
}

// How many partitions to read next, after `partitions` have held `bytes`: as many as `room` bytes probably hold. At
// most twice as many, because the next ones may hold more.
int NextWindow(size_t partitions, size_t bytes, size_t room, int window_max) {
  const size_t fit = bytes == 0 ? partitions * 2 : std::min(partitions * 2, room * partitions / bytes);
  return static_cast<int>(std::clamp<size_t>(fit, 1, static_cast<size_t>(window_max)));
}

// What a reply says about the owner's copy of the partition.
struct ScannedCopy {
  Era era;
  MemberId awaits;
};

ScannedCopy CopyBehind(const PeerReply& reply) {
  if (const auto* page = std::get_if<ScanReply>(&reply)) return {page->era, page->awaits};
  if (const auto* read = std::get_if<ReadReply>(&reply)) return {read->era, read->awaits};
  return {};
}

// Raises `era` to the newest one of the replies. Returns whether it rose, and a reply has an older one.
bool RaiseEra(const std::vector<std::pair<MemberId, PeerReply>>& replies, Era* era) {
  const Era asked = *era;
  for (const auto& [member, reply] : replies) *era = std::max(*era, CopyBehind(reply).era);
  return *era > asked &&
         std::ranges::any_of(replies, [era](const auto& one) { return CopyBehind(one.second).era < *era; });
}

bool HasPrefix(std::string_view key, std::string_view prefix) { return key.substr(0, prefix.size()) == prefix; }

}  // namespace

ScanCoordinator::ScanCoordinator(ScanSettings options, MemberId self, Clock& clock, Executor& loop,
                                 ReplicaCaller& replicas, RingPtr ring)
    : options_(options), self_(self), clock_(clock), loop_(loop), replicas_(replicas), ring_(std::move(ring)) {}

void ScanCoordinator::Run(ScanQuery query, Done done) {
  absl::StatusOr<Scan> scan = Check(std::move(query));
  if (!scan.ok()) return done(scan.status());
  ++scans_;
  tasks_.Spawn(Serve(*std::move(scan), std::move(done)));
}

void ScanCoordinator::Drain(Closure idle) {
  draining_ = true;
  if (scans_ == 0) return idle();
  idle_ = std::move(idle);
}

absl::StatusOr<ScanCoordinator::Scan> ScanCoordinator::Check(ScanQuery query) const {
  if (draining_) return absl::UnavailableError("this node is shutting down: go on at another one");
  const Bucket* bucket = ring_->state().FindBucket(query.bucket.empty() ? "default" : query.bucket);
  if (bucket == nullptr) return NoSuchBucket(ring_->state(), query.bucket);
  HENGE_RETURN_IF_ERROR(CheckIsStored(*bucket, "be scanned or exported: the Redis command SCAN lists its keys"));
  HENGE_RETURN_IF_ERROR(CheckSiteRole(ring_->state(), *bucket, BucketUse::kRead));
  Scan scan;
  scan.bucket = bucket->id;
  HENGE_ASSIGN_OR_RETURN(scan.share, ScanShare::Of(query.part, query.prefix, bucket->tablets.is_together()));
  if (query.part.count > 1)
    HENGE_RETURN_IF_ERROR(CheckFeature("a parallel scan", kLevelOfRanges, ring_->state().level));
  scan.exchange = bucket->exchange;
  scan.scope = ScanScope::Of(bucket->lasting_id(), query.prefix);
  HENGE_ASSIGN_OR_RETURN(const std::string_view sealed, WithoutScanScope(scan.scope, query.cursor));
  HENGE_ASSIGN_OR_RETURN(scan.cursor, OpenScanCursor(sealed, ring_->cluster(), query.part));
  if (std::exchange(scan.cursor.is_of_together, false) && !bucket->tablets.is_together()) {
    return absl::FailedPreconditionError("the bucket has been spread since this scan began: start it again");
  }
  if (std::exchange(scan.cursor.conversions, 0) != bucket->conversions && !query.cursor.empty()) {
    return absl::FailedPreconditionError("the bucket has been converted since this scan began: start it again");
  }
  const auto owners = static_cast<uint32_t>(ring_->Owners(PartitionId(0)).size());
  if (query.has_quorum && (query.quorum == 0 || query.quorum > owners)) {
    return absl::InvalidArgumentError(
        absl::StrCat("a scan of ", query.quorum, " replicas: this cluster keeps ", owners, ", ask for 1 to ", owners));
  }
  if (scans_ >= options_.scans_max + options_.waiting_max) {
    return absl::ResourceExhaustedError(absl::StrCat(scans_, " scans are under way at this node: try again later"));
  }
  if (bucket->tablets.is_per_slot()) scan.cursor = scan.share.Confine(std::move(scan.cursor), bucket->tablets);
  const uint32_t of_bucket = query.has_quorum || query.of_majority ? 0 : bucket->read_quorum;
  // A single holder of a typed bucket may lack committed writes. So there R = 1 only says that one owner will do.
  scan.quorum = query.has_quorum ? query.quorum : (bucket->typed ? 0 : of_bucket);
  scan.patient = query.patient;
  scan.strict = query.strict || bucket->mode == BucketMode::kStrict;
  scan.linearizable = bucket->linearizable();
  scan.with_expired = query.with_expired;
  scan.keys_only = query.keys_only;
  scan.any_owner = (query.any_owner || (bucket->typed && of_bucket == 1)) && !scan.strict;
  scan.reads_pages = bucket->typed && query.reads_pages && !query.keys_only;
  scan.typed = bucket->typed;
  scan.tablets = bucket->tablets;
  scan.conversions = bucket->conversions;
  scan.prefix = std::move(query.prefix);
  scan.bytes_max = std::min(query.bytes_max == 0 ? options_.bytes_default : query.bytes_max, options_.bytes_max);
  const Duration budget = query.budget == Duration::zero() ? options_.budget_default : query.budget;
  scan.deadline = clock_.Now() + std::min(budget, options_.budget_max);
  return scan;
}

Task<void> ScanCoordinator::Serve(Scan scan, Done done) {
  absl::StatusOr<ScanResultPage> page = co_await ReadPatiently(std::move(scan));
  done(std::move(page));
  if (--scans_ == 0 && draining_) std::exchange(idle_, nullptr)();
}

Task<absl::Status> ScanCoordinator::TakePlace(MonotonicTime deadline) {
  if (places_ < options_.scans_max) {
    ++places_;
    co_return absl::OkStatus();
  }
  // Those whose deadline came wait no more.
  std::erase_if(waiting_, [](const Completion<absl::Status>& one) { return one.is_set(); });
  Completion<absl::Status> turn;
  waiting_.push_back(turn);
  const CompleteAt late(loop_, turn, deadline,
                        absl::DeadlineExceededError("the scan did not get its turn: this node serves too many"));
  co_return co_await turn;
}

// The place goes to the first one that still waits for it.
void ScanCoordinator::LeavePlace() {
  while (!waiting_.empty()) {
    Completion<absl::Status> next = std::move(waiting_.front());
    waiting_.pop_front();
    if (next.Set(absl::OkStatus())) return;
  }
  --places_;
}

Task<absl::StatusOr<ScanResultPage>> ScanCoordinator::ReadPatiently(Scan scan) {
  for (int repeats = 0;; ++repeats) {
    absl::Status place;
    if (!scan.tablets.is_per_slot()) place = co_await EnterTablet(&scan);
    if (place.ok()) place = co_await TakePlace(scan.deadline);
    if (!place.ok()) co_return place;
    Task<absl::StatusOr<ScanResultPage>> reading = scan.tablets.is_per_slot() ? ReadPage(scan) : ReadTabletPage(scan);
    absl::StatusOr<ScanResultPage> page = co_await std::move(reading);
    if (page.ok() && scan.reads_pages) {
      const absl::Status filled = co_await FillHashes(&scan, &*page);
      if (!filled.ok()) page = filled;
    }
    LeavePlace();
    if (const Bucket* const bucket = ring_->state().FindBucket(scan.bucket); bucket != nullptr && !page.ok()) {
      if (bucket->tablets.MayHaveSplit(PartitionId(static_cast<uint16_t>(scan.cursor.partition)))) continue;
    }
    if (!scan.patient || draining_ || !absl::IsUnavailable(page.status())) co_return page;
    const MonotonicTime again = clock_.Now() + PauseBeforeRepeat(/*refused=*/true, repeats, Duration{0});
    if (again >= scan.deadline) co_return absl::DeadlineExceededError(page.status().message());
    co_await SleepUntil(loop_, again);
  }
}

// A scan that goes on probably fills this page, too. One that begins may look for a few keys among many others.
int ScanCoordinator::FirstWindow(const Scan& scan) const {
  const bool goes_on = scan.cursor.partition > 0 && scan.cursor.in_partition.empty() && scan.prefix.empty();
  if (!goes_on || partition_bytes_ == 0) return 1;
  // A page takes its last partition as a whole, so that one is read together with the others.
  const size_t needed = (scan.bytes_max + partition_bytes_ - 1) / partition_bytes_;
  return static_cast<int>(std::clamp<size_t>(needed, 1, static_cast<size_t>(options_.window_max)));
}

Task<absl::StatusOr<ScanResultPage>> ScanCoordinator::ReadPage(Scan scan) {
  ScanResultPage page;
  ScanCursor at = scan.cursor;
  size_t bytes = 0;
  // The other half of the time is for FillHashes.
  const MonotonicTime until = scan.reads_pages ? scan.deadline - (scan.deadline - clock_.Now()) / 2 : scan.deadline;
  int window = FirstWindow(scan);
  size_t empty = 0;  // partitions without a record for the scan, since one with any or the last question
  bool full = false;
  bool sparse = false;
  int credit = 0;
  size_t partitions = 0;        // that were read
  size_t partitions_bytes = 0;  // that these hold
  while (!full && at.partition < scan.share.end_partition()) {
    const size_t bytes_before = bytes;
    size_t bytes_read = 0;
    std::vector<Completion<Reading>> results;
    for (int i = 0; i < std::min(window, scan.share.end_partition() - at.partition); ++i) {
      const PartitionId partition(static_cast<uint16_t>(at.partition + i));
      Admission::Ticket room = reading_.Enter(AnswerBytesMax(*ring_, partition, scan.quorum, scan.bytes_max));
      if (!room.admitted() && i > 0) break;
      results.emplace_back();
      tasks_.Spawn(ReadPartition(scan, partition, i == 0 ? at.in_partition : "", std::move(room), results.back()));
    }
    for (Completion<Reading>& result : results) {
      Reading reading = co_await result;
      PageResult& merged = reading.page;
      if (full) continue;  // still awaited: what was started is seen to its end
      if (!merged.ok()) {
        if (page.records.empty() && at == scan.cursor) {
          partition_bytes_ = 0;  // the next attempt needn't ask for more than one
          co_return merged.status();
        }
        full = true;
        continue;
      }
      bytes_read += merged->bytes;
      ++partitions;
      page.below_quorum = page.below_quorum || reading.below_quorum;
      Take(scan, *merged, &page, &bytes);
      at = merged->done ? ScanCursor{at.partition + 1, ""} : ScanCursor{at.partition, std::move(merged->cursor)};
      full = bytes >= scan.bytes_max || !merged->done || clock_.Now() >= until;
    }
    partitions_bytes += bytes_read;
    if (!full) window = NextWindow(results.size(), bytes_read, scan.bytes_max - bytes, options_.window_max);
    empty = bytes > bytes_before ? 0 : empty + results.size();
    const bool asks = sparse || empty >= kEmptyMin || (empty > 0 && at.partition == scan.cursor.partition + 1);
    if (full || !asks || at.partition == scan.share.end_partition()) continue;
    empty = 0;
    const int next = co_await PassOver(scan, at.partition);
    credit = std::clamp(credit + next - at.partition - kSparseGapMin, 0, kSparseCreditMax);
    sparse = credit > 0;
    if (sparse) window = 1;
    at.partition = next;
    full = clock_.Now() >= until;
  }
  if (partitions_bytes > 0) partition_bytes_ = std::max<size_t>(partitions_bytes / partitions, 1);
  EndPage(scan, at, &page);
  co_return page;
}

Task<absl::StatusOr<ScanResultPage>> ScanCoordinator::ReadTabletPage(Scan scan) {
  ScanResultPage page;
  ScanCursor at = scan.cursor;
  if (at.partition < kPartitionCount) {
    const PartitionId home(static_cast<uint16_t>(at.partition));
    Completion<Reading> result;
    Admission::Ticket room = reading_.Enter(AnswerBytesMax(*ring_, home, scan.quorum, scan.bytes_max));
    tasks_.Spawn(ReadPartition(scan, home, at.in_partition, std::move(room), result));
    Reading reading = co_await result;
    if (!reading.page.ok()) co_return reading.page.status();
    MergedPage& merged = *reading.page;
    page.below_quorum = reading.below_quorum;
    const std::string end = merged.cursor;
    size_t bytes = 0;
    Take(scan, merged, &page, &bytes);
    const bool took_all = !merged.done && merged.cursor == end && !merged.records.empty();
    page.passed_others = took_all && merged.records.back().key.bucket != scan.bucket;
    at = merged.done ? ScanCursor{at.partition + 1, ""} : ScanCursor{at.partition, std::move(merged.cursor)};
    if (page.passed_others) at = CursorBehindOthers(merged.records.back().key, scan.bucket);
    if (at.partition != home.value()) at = {scan.tablets.PartitionAfter(home), ""};
  }
  EndPage(scan, std::move(at), &page);
  co_return page;
}

bool ScanCoordinator::Works(MemberId member) const {
  const auto failed = failed_at_.find(member);
  return failed == failed_at_.end() || clock_.Now() - failed->second > kFailureHolds;
}

Task<ScanCoordinator::Answers> ScanCoordinator::AskOwners(RingPtr ring, PartitionId partition, PeerRequest request,
                                                          size_t needed, MonotonicTime deadline, bool strict,
                                                          bool any_owner) {
  const std::span<const MemberId> listed = ring->Owners(partition);
  std::vector<MemberId> owners(listed.begin(), listed.end());
  std::stable_partition(owners.begin(), owners.end(), [this](MemberId m) { return Works(m); });
  // The own replica first: it costs no message.
  std::stable_partition(owners.begin(), owners.end(), [this](MemberId m) { return m == self_; });
  const auto is_silent = [this](MemberId m) { return silent_until_.contains(m) && clock_.Now() < silent_until_[m]; };
  if (any_owner && !std::ranges::all_of(owners, is_silent)) std::erase_if(owners, is_silent);
  Answers answers;
  size_t asked = 0;
  while (answers.replies.size() < needed && asked < owners.size()) {
    std::vector<std::pair<MemberId, Completion<absl::StatusOr<PeerReply>>>> calls;
    const MonotonicTime now = clock_.Now();
    const Duration left = std::max(deadline - now, Duration{0});
    // The last owners have all the time: nobody is left to be asked in their place.
    const bool last = !any_owner && owners.size() - asked <= needed - answers.replies.size();
    const MonotonicTime attempt_deadline = last ? deadline : now + std::min(kAttemptTimeMax, left / kAttemptShare);
    for (; asked < owners.size() && answers.replies.size() + calls.size() < needed; ++asked) {
      Completion<absl::StatusOr<PeerReply>> answer;
      replicas_.Call(owners[asked], request, attempt_deadline,
                     [answer](absl::StatusOr<PeerReply> reply) mutable { answer.Set(std::move(reply)); });
      calls.emplace_back(owners[asked], answer);
    }
    for (auto& [member, answer] : calls) {
      absl::StatusOr<PeerReply> reply = co_await answer;
      const MemberId awaits = reply.ok() ? CopyBehind(*reply).awaits : MemberId();
      if (strict && awaits != MemberId()) reply = UnconfirmedError(ring->state(), awaits);
      if (reply.ok()) {
        failed_at_.erase(member);
        silent_until_.erase(member);
        answers.replies.emplace_back(member, *std::move(reply));
        continue;
      }
      if (absl::IsUnavailable(reply.status()) || absl::IsDeadlineExceeded(reply.status())) {
        failed_at_[member] = clock_.Now();
      }
      if (absl::IsDeadlineExceeded(reply.status()) && attempt_deadline - now >= kSilenceMin) {
        silent_until_[member] = clock_.Now() + kSilenceHolds;
      }
      const Member* info = ring->state().FindMember(member);
      absl::StrAppend(&answers.failures, answers.failures.empty() ? "" : "; ", info == nullptr ? "?" : info->name, ": ",
                      reply.status().ToString());
    }
  }
  co_return answers;
}

Task<int> ScanCoordinator::PassOver(Scan scan, int from) {
  const RingPtr ring = ring_;
  const PartitionId first(static_cast<uint16_t>(from));
  const SeekAsk ask{.cluster = ring->cluster(),
                    .state_version = ring->version(),
                    .from = first,
                    .bucket = scan.bucket,
                    .prefix = scan.prefix};
  PeerRequest request = ControlRequest{ControlKind::kSeek, ask.Encode()};
  const size_t asked = NeededOf(*ring, first, scan.quorum);
  const Answers answers =
      co_await AskOwners(ring, first, std::move(request), asked, scan.deadline, /*strict=*/false, scan.any_owner);
  const bool makes_do = scan.any_owner && answers.replies.size() < asked;
  std::map<MemberId, int> until;
  for (const auto& [member, reply] : answers.replies) {
    const absl::StatusOr<SeekAnswer> answer = SeekAnswer::Decode(std::get<ControlReply>(reply).body);
    if (answer.ok()) until[member] = answer->until;
  }
  int at = from;
  for (; at < scan.share.end_partition(); ++at) {
    const PartitionId partition(static_cast<uint16_t>(at));
    const std::span<const MemberId> owners = ring->Owners(partition);
    const auto empty = std::count_if(owners.begin(), owners.end(), [&until, at](MemberId m) {
      const auto said = until.find(m);
      return said != until.end() && said->second > at;
    });
    if (makes_do && empty > 0 && empty >= std::ranges::count_if(owners, [this](MemberId m) { return Works(m); }))
      continue;
    if (static_cast<size_t>(empty) < NeededOf(*ring, partition, scan.quorum)) break;
  }
  co_return at;
}

Task<absl::StatusOr<ScanCoordinator::Answers>> ScanCoordinator::AskQuorum(const Scan* scan, PartitionId partition,
                                                                          PeerRequest request) {
  const RingPtr ring = ring_;
  const size_t needed = NeededOf(*ring, partition, scan->quorum);
  auto* const read = std::get_if<ReadRequest>(&request);
  Era* const era = read != nullptr ? &read->era : &std::get<ScanRequest>(request).era;
  if (eras_ != nullptr) *era = (*eras_)[partition.value()].era;
  Answers answers;
  // Replies of different eras: one of them may be from an old copy, which refuses a request with the newer era (P24).
  do {
    PeerRequest asked = request;
    answers =
        co_await AskOwners(ring, partition, std::move(asked), needed, scan->deadline, scan->strict, scan->any_owner);
  } while (RaiseEra(answers.replies, era));
  if (answers.replies.size() >= (scan->any_owner ? 1 : needed)) co_return answers;
  co_return QuorumError(/*timed_out=*/false, static_cast<int>(needed),
                        absl::StrCat(answers.replies.size(), " of ", needed, " needed owners of partition ",
                                     partition.value(), " answered the scan (", answers.failures, ")"));
}

Task<void> ScanCoordinator::ReadPartition(Scan scan, PartitionId partition, std::string cursor, Admission::Ticket room,
                                          Completion<Reading> result) {
  const size_t needed = NeededOf(*ring_, partition, scan.quorum);
  ScanRequest request{partition, ring_->Epoch(partition), std::move(cursor), scan.bytes_max};
  // A replica's cursor is the key of its last record, and goes to the client. So no page may end on a record of another
  // bucket, in which the client may have no role.
  request.only = scan.bucket;
  absl::StatusOr<Answers> answers = co_await AskQuorum(&scan, partition, std::move(request));
  if (!answers.ok()) {
    result.Set({std::move(room), answers.status()});
    co_return;
  }
  const bool below_quorum = answers->replies.size() < needed;
  std::vector<ScanReply> pages;
  pages.reserve(answers->replies.size());
  for (auto& [member, reply] : answers->replies) pages.push_back(std::get<ScanReply>(std::move(reply)));
  result.Set({std::move(room),
              MergeScanPages(std::move(pages), [this](BucketId bucket) { return ring_->ConflictOf(bucket); }),
              below_quorum});
}

std::optional<ScanRecord> ScanCoordinator::Show(const Scan& scan, const MergedRecord& record, int64_t now_ms) const {
  if (scan.typed) {
    VersionedValue read = ReadVersionedValue(record.object, now_ms, scan.exchange).value_or(VersionedValue());
    std::optional<ScanRecord> typed = ShowTyped(std::move(read.value), now_ms, scan.with_expired);
    if (!typed.has_value() || scan.keys_only) return typed;
    const std::string_view key = std::string_view(record.key.key).substr(scan.tag.size());
    typed->context =
        SealContext({.hlc_max = static_cast<uint64_t>(read.version)}, ring_->cluster(), scan.scope.bucket, key);
    return typed;
  }
  ScanRecord shown;
  if (scan.linearizable) {
    absl::StatusOr<KeyState> state = KeyState::FromRecord(record.object);
    if (!state.ok() || !state->has_value()) return std::nullopt;
    if (state->expires_at_ms != 0 && state->expires_at_ms <= now_ms && !scan.with_expired) return std::nullopt;
    shown.values.push_back(std::move(state->value));
    if (state->expires_at_ms != 0) shown.expires_at_ms = {state->expires_at_ms};
    shown.version = state->version;
  } else {
    const VisibleSiblings visible = VisibleAt(record.object, now_ms);
    if (visible.empty()) return std::nullopt;
    for (const Sibling* sibling : visible) shown.values.push_back(sibling->value);
    shown.expires_at_ms = ExpiriesOf(visible);
  }
  Context context = scan.linearizable ? Context{.hlc_max = shown.version} : ContextOfReply(record.object, now_ms);
  if (ring_->state().level < kLevelOfWholeContexts) context.shown.reset();
  shown.context = SealContext(context, ring_->cluster(), record.key.bucket, record.key.key);
  if (shown.context.empty()) shown.context = ContextOfNothing(ring_->state().level);
  return shown;
}

void ScanCoordinator::Take(const Scan& scan, MergedPage& merged, ScanResultPage* page, size_t* bytes) const {
  const int64_t now_ms = clock_.WallNow().time_since_epoch().count();
  const size_t records_before = page->records.size();
  for (MergedRecord& record : merged.records) {
    if (record.key.bucket != scan.bucket || !HasPrefix(record.key.key, scan.prefix)) continue;
    const std::string_view key = std::string_view(record.key.key).substr(scan.tag.size());
    if (!scan.share.Has(record.key, key) || HasPassed(scan.cursor, scan.bucket, key)) continue;
    if (scan.keys_only) *bytes += merged.bytes / merged.records.size();
    std::optional<ScanRecord> seen = Show(scan, record, now_ms);
    if (!seen.has_value()) continue;
    ScanRecord& shown = *seen;
    if (!shown.expires_at_ms.empty()) page->now_ms = now_ms;
    shown.key = std::move(record.key.key);
    shown.key.erase(0, scan.tag.size());
    if (scan.keys_only) {
      page->records.push_back(
          {.key = std::move(shown.key), .expires_at_ms = std::move(shown.expires_at_ms), .type = shown.type});
      continue;
    }
    const size_t more = WireBytesOf(shown);
    if (!page->records.empty() && *bytes + more > kPageWireBytesMax) {
      // Only the first partition of a page is read from a cursor, and that one has given a record.
      const bool took_any = page->records.size() > records_before;
      merged.cursor = took_any ? ScanPositionOf(scan.bucket, std::string(scan.tag) + page->records.back().key) : "";
      merged.done = false;
      return;
    }
    *bytes += more;
    page->records.push_back(std::move(shown));
  }
}

}  // namespace henge
