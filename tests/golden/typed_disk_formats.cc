// Golden bytes of what typed buckets keep on disk. Each Head (a typed key's main record) is filled in field by field,
// so that its bytes change only with the format, and not with the logic of writes and merges.
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/model/ring/cluster_state.h"
#include "core/model/ring/stored_key.h"
#include "core/model/tablets/split_changes.h"
#include "redis/model/types/hyperloglog.h"
#include "redis/model/types/typed_record.h"
#include "redis/streams/stream_format.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "storage/records/key_format.h"
#include "storage/records/tablet_counts.h"
#include "tests/golden/golden_format.h"

namespace henge::golden {
namespace typed_disk_formats {

constexpr int64_t kNowMs = 1'700'000'000'000;
constexpr uint64_t kStamp = uint64_t{kNowMs} << 16;
constexpr CellWriter kFirstWriter{Era(4), 0x1122334455667788};
constexpr CellWriter kSecondWriter{Era(5), 77};
constexpr StreamId kEntryId{kNowMs, 3};

// ---- HyperLogLogs and the members of streams

std::string Registers(int elements) {
  HyperLogLog registers;
  for (int i = 0; i < elements; ++i) registers.Add(std::to_string(i));
  return registers.Encode();
}

absl::StatusOr<std::string> RegistersAgain(const std::string& bytes) {
  HyperLogLog registers;
  if (!registers.Merge(bytes)) return absl::DataLossError("no HyperLogLog");
  return registers.Encode();
}

std::string Facts() { return StreamFacts{kEntryId, 300, {5, 1}}.Encode(); }
std::string Cursor() { return GroupCursor{kEntryId, 299}.Encode(); }
std::string Pending() { return PendingEntry{kEntryId, kNowMs + 1, 2, "ada"}.Encode(); }
std::string EntryFields() { return EncodeEntryFields(std::vector<std::string>{"field", "value", "empty", ""}); }

absl::StatusOr<std::string> PendingAgain(const std::string& bytes) {
  return PendingEntry::Decode(kEntryId, bytes).Encode();
}

absl::StatusOr<std::string> SeenTimeAgain(const std::string& bytes) { return EncodeSeenTime(DecodeSeenTime(bytes)); }

absl::StatusOr<std::string> EntryFieldsAgain(const std::string& bytes) {
  const std::vector<std::string_view> words = DecodeEntryFields(bytes);
  return EncodeEntryFields(std::vector<std::string>(words.begin(), words.end()));
}

// ---- heads and pages

Head EmptyPage() {
  Head page;
  page.newest = kStamp + 900;
  page.seen = {{kFirstWriter, kStamp + 500}, {kSecondWriter, kStamp + 900}};
  page.settled = {Era(3), kStamp + 100};
  page.written = Era(5);
  page.born = Era(2);
  return page;
}

Head EmptyHead(KeyType type) {
  Head head = EmptyPage();
  head.cleared = kStamp + 10;
  head.created = {kStamp + 11, type};
  head.expiry = {kStamp + 12, kNowMs + 60'000};
  return head;
}

CellPart Subtotal(uint64_t place) {
  return {.stamp = kStamp + 900,
          .writer = kSecondWriter,
          .kind = PartKind::kSubtotal,
          .since = kStamp + 600,
          .total = static_cast<uint64_t>(-3),
          .place = place};
}

Head Text(PartKind kind, std::string bytes) {
  Head head = EmptyHead(KeyType::kString);
  head.string.parts.push_back({.stamp = kStamp + 20,
                               .writer = kFirstWriter,
                               .kind = kind,
                               .since = kind == PartKind::kValue ? 0 : head.cleared,
                               .bytes = std::move(bytes)});
  return head;
}

Head FoldedCounter() {
  Head head = Text(PartKind::kValue, "7");
  head.string.parts.push_back(
      {.stamp = kStamp + 90, .writer = {Era(2), 9}, .kind = PartKind::kSum, .since = 3, .total = 1000});
  head.string.parts.push_back(Subtotal(0));
  head.resets.push_back({.writer = kFirstWriter, .since = kStamp + 2, .stamp = kStamp + 5, .total = 40});
  return head;
}

Cell& AddMember(Head& head, KeyType type, std::string_view name, std::string value, PartKind kind = PartKind::kValue) {
  Cell& cell = head.fields[FieldName(type, name)];
  cell.parts.push_back({.stamp = kStamp + 200 + head.fields.size(),
                        .writer = kFirstWriter,
                        .kind = kind,
                        .place = head.NewPlace(type),
                        .bytes = std::move(value)});
  return cell;
}

Head WithMembers(Head head, KeyType type) {
  using enum StreamMember;
  if (type == KeyType::kSet) {
    AddMember(head, type, "member", "");
  } else if (type == KeyType::kList) {
    AddMember(head, type, "\x81\x8b\xcf\xe5\x68\x01\x02\x03\x11\x22\x33\x44\x55\x66\x77\x89", "item");
  } else if (type == KeyType::kStream) {
    AddMember(head, type, StreamPrefix(kFacts), Facts(), PartKind::kGreatest);
    AddMember(head, type, StreamPrefix(kGroup) + "group", Cursor(), PartKind::kGreatest);
    AddMember(head, type, StreamPrefix(kConsumer, {"group"}) + "ada", EncodeSeenTime(kNowMs));
    AddMember(head, type, WithStreamId(StreamPrefix(kEntry), kEntryId), EntryFields());
    AddMember(head, type, WithStreamId(StreamPrefix(kPending, {"group"}), kEntryId), Pending());
    AddMember(head, type, WithStreamId(StreamPrefix(kOwned, {"group", "ada"}), kEntryId), "");
  } else {
    AddMember(head, type, "plain", "1.5");
    Cell& counted = AddMember(head, type, "counted", "10");
    counted.parts.push_back(Subtotal(head.places));
  }
  return head;
}

template <KeyType type>
std::string HeadOf() {
  return WithMembers(EmptyHead(type), type).Encode();
}

template <KeyType type>
std::string PageOf() {
  return WithMembers(EmptyPage(), type).Encode();
}

std::string PagedHead() {
  Head head = WithMembers(EmptyHead(KeyType::kSet), KeyType::kSet);
  head.pages = 300;
  head.filled = {kStamp + 900, KeyType::kSet};
  return head.Encode();
}

Head Deleted(PageNumber pages) {
  Head head;
  head.newest = head.cleared = kStamp;
  head.written = Era(5);
  head.pages = pages;
  return head;
}

// ---- records, their keys and their buckets

std::string RecordOf(Head head) {
  return TypedRecord{.head = std::move(head)}.Mint({{StoreId(1001), Lifetime(7), 2}, 300}).Encode();
}

absl::StatusOr<std::string> RecordAgain(const std::string& bytes) {
  HENGE_ASSIGN_OR_RETURN(const Object object, Object::Decode(bytes));
  TypedRecord record;
  HENGE_RETURN_IF_ERROR(record.Absorb(object, kNowMs));
  return RecordOf(std::move(record.head));
}

Bucket Together() {
  return {.id = BucketId(2),
          .name = "redis-0",
          .typed = true,
          .tablets = TabletMap::Together(PartitionId(300)),
          .redis_db = 0,
          .key_events = 5};
}

std::string HeadKeyBytes() { return StorageKey(StoredKey(Together(), "key")); }
std::string PageKeyBytes() { return StorageKey(PageKey(StoredKey(Together(), "key"), 300)); }

std::string TypedState() {
  ClusterState state = *MakeInitialState("token", 3, {{"n1", "h1:7400", "h1:7401"}});
  state.version = StateVersion(9);
  state.level = kLevelOfTerms;
  state.key_events = 6;
  state.buckets.push_back(Together());
  state.buckets.push_back({.id = BucketId(3), .name = "spread", .mode = BucketMode::kStrict, .typed = true});
  state.buckets.push_back({.id = BucketId(4),
                           .name = "locks",
                           .conflict = ConflictPolicy::kNone,
                           .mode = BucketMode::kStrict,
                           .redis_db = 1});
  state.buckets.push_back({.id = BucketId(5),
                           .name = "cache",
                           .mode = BucketMode::kStrict,
                           .typed = true,
                           .cache = CacheSettings{kCacheBoundMin, EvictionPolicy::kAllKeysLfu}});
  state.next_bucket_id = BucketId(6);
  return state.Encode();
}

std::string SwappingState() {
  ClusterState state = *ClusterState::Decode(TypedState());
  state.level = kLevelOfSwaps;
  state = *SwapBucket(*PauseBucket(state, BucketId(3), BucketId(), 7), BucketId(3), 7);
  state = *BeginConversion(state, "redis-0");
  return PauseBucket(state, BucketId(2), state.swaps[0].copy->id, 9)->Encode();
}

TabletMap ThreeTablets() {
  const PartitionId partitions[] = {PartitionId(7), PartitionId(300), PartitionId(16383)};
  return TabletMap::Spread(partitions);
}

// Returns a cluster state in which a database was spread over tablets, and is now being converted back into one
// partition.
std::string StateWithTablets() {
  ClusterState state = *ClusterState::Decode(SwappingState());
  state.level = kLevelOfTablets;
  state.swaps[0].copy->tablets = ThreeTablets();
  state = *SwapBucket(state, BucketId(2), 9);
  return BeginConversion(state, "redis-0", {.together = true})->Encode();
}

// Returns a cluster state in which one tablet has split, and another is paused for its split.
std::string SplittingState() {
  ClusterState state = *CancelConversion(*ClusterState::Decode(StateWithTablets()), "redis-0");
  TabletMap map = ThreeTablets().Renewed(/*chosen_for=*/6);
  map = map.WithSplit({map[1], PartitionId(8), PartitionId(9)}).AfterSplit();
  for (Bucket& bucket : state.buckets) {
    if (bucket.tablets.is_ranged()) bucket.tablets = map.WithSplit({map[0], PartitionId(400), PartitionId(10), 77});
  }
  return state.Encode();
}

std::string StateWithUnevenSplit() {
  ClusterState state = *ClusterState::Decode(SplittingState());
  state.level = kLevelOfUnevenSplits;
  for (Bucket& bucket : state.buckets) {
    if (bucket.tablets.split() == nullptr) continue;
    TabletSplit split = *bucket.tablets.split();
    split.middle = 7;
    bucket.tablets = bucket.tablets.WithSplit(split);
  }
  return state.Encode();
}

std::string StateWithSplitsPaused() {
  return PauseSplits(*ClusterState::Decode(SplittingState()), /*paused=*/true)->Encode();
}

std::string StateWithExchanges() {
  ClusterState state = *ClusterState::Decode(StateWithTablets());
  for (Bucket& bucket : state.buckets) bucket.exchange = bucket.typed ? 300 : 0;
  return state.Encode();
}

std::string TabletCountsNote() {
  TabletCounts::Counts changed;
  TabletCounts().Apply(KeyInTablet(PartitionId(300), BucketId(2), "key"), {{KeyKind(), KeyKind::Lasting()}, 200},
                       kNowMs, &changed);
  const auto [name, note] = TabletCounts::NotesOf(changed).at(0);
  return name + note;
}

std::string TabletKeyBytes() {
  return StorageKey(StoredKey({.id = BucketId(2), .typed = true, .tablets = ThreeTablets()}, "key"));
}

std::string ExpiringHash() {
  Head head = WithMembers(EmptyHead(KeyType::kHash), KeyType::kHash);
  head.fields.begin()->second.parts.back().expiry = {kStamp + 300, kNowMs + 5000};
  return head.Encode();
}

std::string PageOfPieces() {
  Head page = EmptyPage();
  AddMember(page, KeyType::kString, std::string_view("\0\1\2", 3), "\x81", PartKind::kBits);
  return page.Encode();
}

// Returns a stream with the members that track which entries were added and delivered during a network partition (T53).
std::string StreamMarks() {
  using enum StreamMember;
  Head head = EmptyHead(KeyType::kStream);
  for (const std::string& prefix :
       {StreamPrefix(kStray), StreamPrefix(kOwed, {"group"}), StreamPrefix(kGiven, {"group"})}) {
    AddMember(head, KeyType::kStream, WithStreamId(prefix, kEntryId), "");
  }
  return head.Encode();
}

// Returns a stream, shared between sites, that records where a new consumer group began and which entry it has taken
// (S38).
std::string MarksOfNewGroup() {
  using enum StreamMember;
  Head head = EmptyHead(KeyType::kStream);
  AddMember(head, KeyType::kStream, WithStreamId(StreamPrefix(kStart, {"group"}), kEntryId), EncodeSeenTime(kNowMs));
  AddMember(head, KeyType::kStream, WithStreamId(StreamPrefix(kTaken, {"group"}), kEntryId), "");
  return head.Encode();
}

// Returns a hash with an expiring field that a second writer has incremented before the expiry (T54).
std::string FieldWithLife() {
  Head head = EmptyHead(KeyType::kHash);
  Cell& cell = AddMember(head, KeyType::kHash, "user", "10");
  cell.parts.back().expiry = {cell.parts.back().stamp, kNowMs + 5000};
  head.AddTo({kSecondWriter, kNowMs + 1000}, 1, cell.parts.back().place, &cell, "");
  return head.Encode();
}

constexpr GoldenFormat kFormats[] = {
    {"head-string", [] { return Text(PartKind::kValue, "text").Encode(); }, DecodeAndEncode<Head>},
    {"head-bitmap", [] { return Text(PartKind::kBits, "\x81").Encode(); }, DecodeAndEncode<Head>},
    {"head-hyperloglog", [] { return Text(PartKind::kRegisters, Registers(3)).Encode(); }, DecodeAndEncode<Head>},
    {"head-counter", [] { return FoldedCounter().Encode(); }, DecodeAndEncode<Head>},
    {"head-hash", HeadOf<KeyType::kHash>, DecodeAndEncode<Head>},
    {"head-set", HeadOf<KeyType::kSet>, DecodeAndEncode<Head>},
    {"head-sorted-set", HeadOf<KeyType::kSortedSet>, DecodeAndEncode<Head>},
    {"head-list", HeadOf<KeyType::kList>, DecodeAndEncode<Head>},
    {"head-stream", HeadOf<KeyType::kStream>, DecodeAndEncode<Head>},
    {"head-paged", PagedHead, DecodeAndEncode<Head>},
    {"head-paged-deleted", [] { return Deleted(3).Encode(); }, DecodeAndEncode<Head>},
    {"page-hash", PageOf<KeyType::kHash>, DecodeAndEncode<Head>},
    {"page-set", PageOf<KeyType::kSet>, DecodeAndEncode<Head>},
    {"page-sorted-set", PageOf<KeyType::kSortedSet>, DecodeAndEncode<Head>},
    {"page-list", PageOf<KeyType::kList>, DecodeAndEncode<Head>},
    {"page-stream", PageOf<KeyType::kStream>, DecodeAndEncode<Head>},
    {"page-empty", [] { return EmptyPage().Encode(); }, DecodeAndEncode<Head>},
    {"typed-record", [] { return RecordOf(FoldedCounter()); }, RecordAgain},
    {"typed-tombstone", [] { return RecordOf(Deleted(0)); }, RecordAgain},
    {"head-key", HeadKeyBytes, MadeAgain<HeadKeyBytes>},
    {"page-key", PageKeyBytes, MadeAgain<PageKeyBytes>},
    {"registers", [] { return Registers(20); }, RegistersAgain},
    {"stream-facts", Facts, DecodeAndEncode<StreamFacts>},
    {"stream-group", Cursor, DecodeAndEncode<GroupCursor>},
    {"stream-consumer", [] { return EncodeSeenTime(kNowMs); }, SeenTimeAgain},
    {"stream-consumer-times",
     [] {
       return ConsumerTimes{kNowMs, ConsumerTimes::kNever}.Encode();
     },
     [](const std::string& bytes) -> absl::StatusOr<std::string> { return ConsumerTimes::Decode(bytes).Encode(); }},
    {"stream-entry", EntryFields, EntryFieldsAgain},
    {"stream-pending", Pending, PendingAgain},
    {"state-typed", TypedState, DecodeAndEncode<ClusterState>},
    {"head-expiring-field", ExpiringHash, DecodeAndEncode<Head>},
    {"page-pieces", PageOfPieces, DecodeAndEncode<Head>},
    {"state-swaps", SwappingState, DecodeAndEncode<ClusterState>},
    {"state-tablets", StateWithTablets, DecodeAndEncode<ClusterState>},
    {"state-split", SplittingState, DecodeAndEncode<ClusterState>},
    {"state-uneven-split", StateWithUnevenSplit, DecodeAndEncode<ClusterState>},
    {"state-splits-paused", StateWithSplitsPaused, DecodeAndEncode<ClusterState>},
    {"state-exchanges", StateWithExchanges, DecodeAndEncode<ClusterState>},
    {"tablet-counts", TabletCountsNote, MadeAgain<TabletCountsNote>},
    {"tablet-key", TabletKeyBytes, MadeAgain<TabletKeyBytes>},
    {"stream-marks", StreamMarks, MadeAgain<StreamMarks>},
    {"stream-marks-of-new-group", MarksOfNewGroup, MadeAgain<MarksOfNewGroup>},
    {"head-field-with-life", FieldWithLife, DecodeAndEncode<Head>},
};

}  // namespace typed_disk_formats

std::span<const GoldenFormat> TypedDiskFormats() { return typed_disk_formats::kFormats; }

}  // namespace henge::golden
