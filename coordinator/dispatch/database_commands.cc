#include "coordinator/dispatch/database_commands.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include "coordinator/dispatch/job_waves.h"
#include "coordinator/dispatch/key_walk.h"
#include "coordinator/dispatch/whole_cache.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "redis/arguments.h"
#include "redis/glob.h"
#include "redis/keys/database_pair.h"
#include "redis/model/types/short_cursor.h"
#include "redis/reply_writer.h"
#include "sequencer/model/swaps/swap_changes.h"

namespace henge {
namespace {

// Maximum number of pages that one SCAN reads, however few keys they hold. A SCAN reads more only to finish its first
// segment (1/256 of a partition), because a cursor can't point into a segment.
constexpr int kScanPagesMax = 16;
// Estimated size of a record. COUNT times this size is the size of the first page.
constexpr int64_t kScanRecordBytes = 256;
constexpr int64_t kScanCountMax = 100'000;
constexpr size_t kFlushKeysOfJob = 1024;
constexpr Duration kSwapRepeatPause = std::chrono::milliseconds(10);
// Added to the SCAN cursors of a bucket whose keys all lie in one partition. If the bucket has been spread over many
// partitions by the next call, the offset shows that the scan must restart.
constexpr uint32_t kTogetherCursorMark = kRingSegments;
// Added to a SCAN cursor once for each time that its bucket's keys were moved to other partitions (a conversion), so
// that a scan restarts after such a move. The count wraps at kConversionsOfCursor, which keeps a cursor within 31 bits.
constexpr uint32_t kConversionCursorMark = 2 * kRingSegments;
constexpr uint32_t kConversionsOfCursor = 256;

// Builds a RESP array of keys whose number is not known in advance.
class KeyArray {
 public:
  void Add(std::string_view key) {
    ReplyWriter(RespVersion::kTwo, &elements_).Bulk(key);
    ++count_;
  }
  void Add(const KeyArray& more) {
    elements_ += more.elements_;
    count_ += more.count_;
  }
  size_t bytes() const { return elements_.size(); }
  std::string Reply() const { return absl::StrCat("*", count_, "\r\n", elements_); }

 private:
  std::string elements_;
  size_t count_ = 0;
};

uint32_t SegmentOfCursor(uint64_t cursor, const Bucket& bucket) {
  static_assert(uint64_t{kConversionCursorMark} * kConversionsOfCursor <= kShortCursorBase);
  // A SCAN in a script or a transaction has another order. Going on from its cursor would skip keys.
  if (IsShortCursor(cursor)) return 0;
  if (bucket.conversions > 0) {
    if (cursor / kConversionCursorMark != bucket.conversions % kConversionsOfCursor) return 0;
    cursor %= kConversionCursorMark;
  }
  if (cursor <= kTogetherCursorMark) return static_cast<uint32_t>(cursor);
  if (cursor >= kConversionCursorMark) return kRingSegments;
  return bucket.tablets.is_together() ? static_cast<uint32_t>(cursor - kTogetherCursorMark) : 0;
}

std::string ScanReplyOf(uint32_t segment, uint32_t marks, const KeyArray& keys) {
  const uint32_t cursor = segment >= kRingSegments ? 0 : segment + marks;
  std::string reply;
  ReplyWriter out(RespVersion::kTwo, &reply);
  out.Array(2);
  out.Bulk(absl::StrCat(cursor));
  out.Raw(keys.Reply());
  return reply;
}

// Runs SCAN. The cursor is the number of a segment (1/256 of a partition), and a reply holds whole segments, so any
// node can continue the scan. No key is returned twice unless its tablet splits: the scan then reads both halves from
// their beginnings.
Task<std::string> ScanDatabase(DispatchCall* call, const Bucket* bucket, const CommandWords* words) {
  const absl::StatusOr<ScanArguments> asked = ParseScanArguments(*words);
  if (!asked.ok()) co_return ErrorReply(std::string(asked.status().message()));
  const uint32_t cursor = SegmentOfCursor(asked->cursor, *bucket);
  const bool is_marked = bucket->tablets.is_together() && call->core().ring->state().level >= kLevelOfSwaps;
  const uint32_t marks =
      (is_marked ? kTogetherCursorMark : 0) + bucket->conversions % kConversionsOfCursor * kConversionCursorMark;
  int64_t wanted = std::min(asked->count, kScanCountMax);
  KeyWalk walk(call, bucket, cursor, static_cast<uint32_t>(wanted * kScanRecordBytes));
  const uint32_t from = walk.segment();
  Glob pattern(asked->pattern);
  KeyArray whole;
  KeyArray open;  // The keys found so far in segment `at`, which is incomplete.
  uint32_t at = from;
  for (int pages = 0; !walk.done() && (at == from || pages < kScanPagesMax); ++pages) {
    const KeyWalk::Page page = co_await walk.Next();
    if (!page.ok()) co_return call->Fail(page.status());
    if (HasSplitSince(call->core().ring->state(), *bucket)) co_return call->Fail(TabletSplitError());
    // Advances to `segment`. Returns true if the reply is full, and should end before that segment.
    const auto reach = [&](uint32_t segment) {
      if (std::exchange(at, segment) == segment) return false;
      whole.Add(std::exchange(open, {}));
      return wanted <= 0;
    };
    for (const ScanRecord& record : *page) {
      // A bucket with a partition for each slot needs separate messages for nearly every key, so reading a key twice is
      // expensive. Its reply therefore takes the whole page, even beyond COUNT.
      if (reach(RingSegmentOf(StoredKey(*bucket, record.key))) && !bucket->tablets.is_per_slot()) {
        co_return ScanReplyOf(at, marks, whole);
      }
      --wanted;
      if (asked->type.has_value() && !IsWord(*asked->type, NameOf(bucket->typed ? record.type : KeyType::kString)))
        continue;
      if (pattern.Matches(record.key)) open.Add(record.key);
      if (pattern.too_costly()) co_return ErrorReply(kGlobTooCostly);
    }
    if (reach(walk.segment())) break;
    if (open.bytes() > kJoinedReplyBytesMax) co_return ReplyTooLarge("use a narrower pattern");
  }
  co_return ScanReplyOf(at, marks, whole);
}

Task<std::string> ListDatabase(DispatchCall* call, const Bucket* bucket, const CommandWords* words) {
  Glob pattern((*words)[1]);
  KeyArray keys;
  for (KeyWalk walk(call, bucket); !walk.done();) {
    const KeyWalk::Page page = co_await walk.Next();
    if (!page.ok()) co_return call->Fail(page.status());
    for (const ScanRecord& record : *page) {
      if (pattern.Matches(record.key)) keys.Add(record.key);
    }
    if (pattern.too_costly()) co_return ErrorReply(kGlobTooCostly);
    if (keys.bytes() > kJoinedReplyBytesMax) co_return ReplyTooLarge("use SCAN");
  }
  co_return keys.Reply();
}

Task<std::string> PickRandomKey(DispatchCall* call, const Bucket* bucket, const CommandWords* /*words*/) {
  Random& random = call->core().env.random;
  const TabletMap& tablets = bucket->tablets;
  const uint64_t partition = tablets[tablets.size() == 1 ? 0 : random.Below(tablets.size())].partition.value();
  const auto middle = static_cast<uint32_t>(partition * kPartitionSegments + random.Below(kPartitionSegments));
  std::string reply;
  ReplyWriter out(call->protocol(), &reply);
  for (int half = 0; half < 2; ++half) {
    const uint32_t end = half == 0 || tablets.is_ranged() ? kRingSegments : middle;
    for (KeyWalk walk(call, bucket, half == 0 ? middle : 0); walk.segment() < end;) {
      const KeyWalk::Page page = co_await walk.Next();
      if (!page.ok()) co_return call->Fail(page.status());
      if (page->empty()) continue;
      out.Bulk((*page)[random.Below(page->size())].key);
      co_return reply;
    }
  }
  out.Null();
  co_return reply;
}

Task<absl::StatusOr<KeyTotals>> EstimateDatabase(DispatchCall* call, const Bucket* bucket) {
  if (bucket->cache.has_value()) co_return co_await CountCache(call, bucket);
  while (true) {
    Completion<absl::StatusOr<KeyTotals>> counted;
    call->core().cluster.CountKeys(
        bucket->id, [counted](absl::StatusOr<KeyTotals> totals) mutable { counted.Set(std::move(totals)); });
    absl::StatusOr<KeyTotals> totals = co_await counted;
    const bool repeats = co_await call->PauseToRepeat(totals.status());
    if (!repeats) co_return totals;
  }
}

Task<std::string> CountDatabase(DispatchCall* call, const Bucket* bucket, const CommandWords* /*words*/) {
  const absl::StatusOr<KeyTotals> totals = co_await EstimateDatabase(call, bucket);
  if (!totals.ok()) co_return call->Fail(totals.status());
  uint64_t keys = call->slots() == nullptr ? totals->live : call->slots()->PartOf(totals->live);
  const bool is_exact = totals->is_exact && call->slots() == nullptr;
  if (!is_exact && totals->records <= (bucket->tablets.is_per_slot() ? kExactSizeSpreadMax : kExactSizeTogetherMax)) {
    keys = 0;
    for (KeyWalk walk(call, bucket); !walk.done();) {
      const KeyWalk::Page page = co_await walk.Next();
      if (!page.ok()) co_return call->Fail(page.status());
      keys += page->size();
    }
  }
  co_return absl::StrCat(":", keys, "\r\n");
}

// Deletes all keys of the bucket by replacing it with a new, empty bucket, and returns true if it did. The replacement
// pauses the bucket's commands, so it pays only if the bucket has many records.
Task<absl::StatusOr<bool>> FlushBySwap(DispatchCall* call, const Bucket* bucket) {
  if (bucket->shared()) co_return false;
  if (!bucket->typed || call->slots() != nullptr || call->core().ring->state().level < kLevelOfSwaps) co_return false;
  Completion<absl::StatusOr<KeyTotals>> counted;
  call->core().cluster.CountKeys(
      bucket->id, [counted](absl::StatusOr<KeyTotals> totals) mutable { counted.Set(std::move(totals)); });
  const absl::StatusOr<KeyTotals> totals = co_await counted;
  const int deletes_max =
      call->core().options.flush_deletes_max / (bucket->tablets.is_together() ? 1 : kSpreadFlushDivisor);
  if (!totals.ok() || std::cmp_less_equal(totals->records, deletes_max) || call->IsAbandoned()) co_return false;
  Completion<absl::StatusOr<bool>> swapped;
  call->core().cluster.SwapForEmpty(bucket->id,
                                    [swapped](absl::StatusOr<bool> done) mutable { swapped.Set(std::move(done)); });
  absl::StatusOr<bool> result = co_await swapped;
  call->NoteProgress(/*exclusive=*/true);
  co_return result;
}

Task<std::string> FlushBuckets(DispatchCall* call, std::vector<Bucket> buckets) {
  const CommandSpec* const del = FindKeyCommand("del");
  for (const Bucket& bucket : buckets) {
    const ClusterState& state = call->core().ring->state();
    const Bucket* const shared = state.FindShared(bucket.id);
    if (shared != nullptr && !Allows(shared->role, BucketUse::kWrite))
      co_return ErrorReply(SiteRefusal(state, *shared));
  }
  bool deleted_any = false;
  const auto failure = [&](const std::string& error) { return deleted_any ? call->FailInPart(error) : error; };
  for (Bucket& bucket : buckets) {
    bucket.key_events = 0;  // As in Redis, a flush publishes no key events.
    if (bucket.cache.has_value()) {
      if (std::string reply = co_await FlushCache(call, &bucket); reply.starts_with('-')) co_return reply;
      deleted_any = true;
      continue;
    }
    const absl::StatusOr<bool> swapped = co_await FlushBySwap(call, &bucket);
    if (!swapped.ok()) co_return call->Fail(swapped.status(), /*in_doubt=*/true);
    deleted_any = deleted_any || *swapped;
    for (KeyWalk walk(call, &bucket); !*swapped && !walk.done();) {
      KeyWalk::Page page = co_await walk.Next();
      if (!page.ok()) co_return failure(call->Fail(page.status()));
      for (size_t next = 0; next < page->size();) {
        CommandWords words(1, "del");
        while (next < page->size() && words.size() <= kFlushKeysOfJob) words.push_back(std::move((*page)[next++].key));
        const std::string reply = co_await RunInParts(call, &bucket, del, std::move(words));
        if (reply.starts_with('-')) co_return failure(reply);
        deleted_any = true;
      }
    }
  }
  co_return "+OK\r\n";
}

Task<std::string> FlushDatabase(DispatchCall* call, const Bucket* bucket, const CommandWords* words) {
  if (!AreFlushArguments(*words)) co_return ErrorReply(kSyntaxError);
  std::vector<Bucket> buckets(1, *bucket);
  co_return co_await FlushBuckets(call, std::move(buckets));
}

Task<std::string> FlushAllDatabases(DispatchCall* call, const Bucket* bucket, const CommandWords* words) {
  if (!AreFlushArguments(*words)) co_return ErrorReply(kSyntaxError);
  std::vector<Bucket> buckets(1, *bucket);
  const CommandSpec& spec = *FindKeyCommand(words->front());
  for (const Bucket& other : call->core().ring->state().buckets) {
    // A bucket without a database number acts as a separate server: FLUSHALL reaches neither into it nor out of it.
    if (!bucket->redis_db.has_value() || !other.redis_db.has_value() || other.id == bucket->id) continue;
    const absl::Status allowed = call->rights().Check({spec.name, spec.role, other.name});
    if (!allowed.ok()) co_return call->Fail(allowed);
    buckets.push_back(other);
  }
  co_return co_await FlushBuckets(call, std::move(buckets));
}

absl::Status CheckMaySwap(const DispatchCall& call, const DatabasePair& numbers) {
  absl::Status allowed;
  for (const int number : numbers) {
    const std::string name = DatabaseName(call.core().ring->state(), number);
    allowed.Update(call.rights().Check({"swapdb", Role::kWrite, name}));
  }
  return allowed;
}

// Makes one attempt at SWAPDB. Returns ABORTED if the attempt had no effect and the caller should try again.
Task<absl::Status> TryToSwapDatabases(DispatchCall* call, DatabasePair numbers) {
  DispatchCore& core = call->core();
  absl::Status status = CheckMaySwap(*call, numbers);
  if (!status.ok() || numbers[0] == numbers[1]) co_return status;
  // The cluster version is checked first, so that a refusal leaves no new databases behind. A cluster that is being
  // founded has no version yet.
  status = CheckFeature("SWAPDB", kLevelOfTablets, core.ring->state().level);
  if (!status.ok() && core.ring->version() > StateVersion(1)) co_return status;
  NumberExchange sides;
  for (size_t i = 0; i < sides.size(); ++i) {
    const Bucket* const bucket = FindDatabase(core.ring->state(), numbers[i]);
    if (bucket == nullptr) {
      // The new database's bucket may get another name than expected, and access rights depend on that name. The next
      // attempt checks the rights again.
      status = co_await call->OpenDatabase(numbers[i]);
      co_return status.ok() ? absl::AbortedError("the database is new") : status;
    }
    // A swap is a change of the cluster state. Proposing it now would only compete with the change that ends the
    // database's pause.
    if (IsPaused(core.ring->state(), bucket->id)) co_return absl::AbortedError("the database is paused");
    sides[i] = {bucket->id, numbers[i], bucket->exchange, core.env.random.Next64() | 1};
  }
  if (call->IsAbandoned()) co_return absl::CancelledError("the client has stopped waiting");
  Completion<absl::Status> exchanged;
  core.cluster.ExchangeNumbers(sides, [exchanged](absl::Status done) mutable { exchanged.Set(std::move(done)); });
  co_return co_await exchanged;
}

constexpr std::pair<std::string_view, DatabaseCommand> kDatabaseCommands[] = {
    {"scan", ScanDatabase},    {"keys", ListDatabase},     {"randomkey", PickRandomKey},
    {"dbsize", CountDatabase}, {"flushdb", FlushDatabase}, {"flushall", FlushAllDatabases},
};

}  // namespace

Task<std::string> SwapDatabases(DispatchCall* call, const CommandWords* words) {
  const absl::StatusOr<DatabasePair> numbers = ParseDatabasePair(*words);
  if (!numbers.ok()) co_return ErrorReply(std::string(numbers.status().message()));
  const ShardEnvironment& env = call->core().env;
  absl::Status status = co_await TryToSwapDatabases(call, *numbers);
  while (absl::IsAborted(status) && !call->core().draining && (call->MayWait() || env.clock.Now() < call->deadline())) {
    co_await SleepUntil(env.executor, env.clock.Now() + kSwapRepeatPause);
    status = co_await TryToSwapDatabases(call, *numbers);
  }
  call->NoteProgress(/*exclusive=*/true);
  if (absl::IsAborted(status)) status = absl::UnavailableError(absl::StrCat(status.message(), ": try again"));
  if (!status.ok()) co_return call->Fail(status, /*in_doubt=*/absl::IsUnknown(status));
  co_return "+OK\r\n";
}

DatabaseCommand FindDatabaseCommand(const CommandSpec& spec) {
  if (!spec.Has(CommandSpec::kAllKeys)) return nullptr;
  for (const auto& [name, command] : kDatabaseCommands) {
    if (name == spec.name) return command;
  }
  return nullptr;
}

}  // namespace henge
