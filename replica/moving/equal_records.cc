// The methods of FormerRecords that erase this node's records of a partition that has moved away, if all members that
// now store the partition (its holders) have the same records. This takes one pass over the partition, and those
// records need not be sent (P28).
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/model/ring/slot.h"
#include "replica/hints/leaf_call.h"
#include "replica/moving/former_records.h"

namespace henge {
namespace {

constexpr size_t kPassPageBytes = size_t{256} << 10;
// The most memory for listing the records of one segment (1/256 of a partition). A larger segment is handed over record
// by record.
constexpr size_t kPassListBytesMax = size_t{4} << 20;
// The most memory for listing one segment's records when a whole partition is dropped. It is higher, because a drop
// can't skip a segment. A partition of 10^8 keys stays below it.
constexpr size_t kDropListBytesMax = size_t{64} << 20;
// If a segment has fewer records than this, sending them to the partition's holders is cheaper than asking the holders
// which records they have.
constexpr size_t kRecordsWorthListing = 3;
// Bounds the erasures in one step, because clients' requests wait while they run.
constexpr size_t kErasuresAtOnce = 256;
// The cost of an erasure in the rate limit for moves, which counts copied bytes: a fixed price, plus one byte for every
// kReadBytesForEach bytes that were read.
constexpr uint64_t kErasurePriceBytes = 128;
constexpr uint64_t kReadBytesForEach = 4;

}  // namespace

struct FormerRecords::EqualPass {
  PartitionId partition;
  Segments& segments;
  PartitionTree tree;           // The partition's Merkle tree at the start of the pass.
  uint64_t root = tree.root();  // The expected Merkle root: that of `tree` without the records erased since.
  bool holders_list = true;     // False once a holder has failed to list its records.
  uint8_t segment = 0;          // The segment that is being read.
  size_t listed_bytes = 0;
  std::vector<ListedRecord> listed = {};  // The records of `segment` that were read so far.
  std::vector<ListedRecord> proved = {};  // The records that all holders are known to have.
  WholePartition whole = {partition};     // When dropping the partition: a summary of what has been read so far.
  std::vector<RecordKey> announced = {};
};

Task<void> FormerRecords::DeleteEqual(PartitionId partition, std::shared_ptr<Segments> segments) {
  EqualPass pass{partition, *segments, engine_.ReadTree(partition)};
  std::string cursor;
  for (bool goes_on = !segments->left.empty(); goes_on;) {
    Completion<absl::StatusOr<StoreEngine::Page>> read;
    engine_.ScanForMove(partition, std::move(cursor), kPassPageBytes, env_.executor,
                        [read](absl::StatusOr<StoreEngine::Page> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await read;
    if (!page.ok() || stopped_) break;
    for (auto& [key, stored] : page->items) {
      const uint8_t segment = SegmentOf(key.bucket, key.key);
      if (segment != pass.segment) {
        co_await ProveSegment(&pass);
        pass.listed.clear();
      }
      pass.segment = segment;
      pass.listed_bytes += sizeof(ListedRecord) + key.key.size();
      if (pass.listed_bytes > kPassListBytesMax) continue;
      pass.listed.push_back(ListedRecord::Of(engine_.tree_key(), std::move(key), stored));
    }
    if (page->done) co_await ProveSegment(&pass);
    const bool erased = co_await EraseProved(&pass);
    goes_on = erased && !page->done;
    cursor = std::move(page->cursor);
  }
  const PartitionTree rest = engine_.ReadTree(partition);
  std::erase_if(segments->left, [&rest](const auto& one) { return rest.leaf(one.first.segment) == 0; });
}

Task<std::optional<bool>> FormerRecords::DropWhole(PartitionId partition, std::shared_ptr<Segments> segments) {
  EqualPass pass{partition, *segments, engine_.ReadTree(partition)};
  std::string cursor;
  bool is_shared = true;
  for (bool goes_on = true; goes_on && is_shared;) {
    Completion<absl::StatusOr<StoreEngine::Page>> read;
    engine_.ScanForMove(partition, std::move(cursor), kPassPageBytes, env_.executor,
                        [read](absl::StatusOr<StoreEngine::Page> page) mutable { read.Set(std::move(page)); });
    absl::StatusOr<StoreEngine::Page> page = co_await read;
    if (stopped_ || ring_->Epoch(partition) != segments->epoch) co_return false;
    if (!page.ok() || pass.listed_bytes > kDropListBytesMax) co_return std::nullopt;
    uint64_t bytes = 0;
    for (auto& [key, stored] : page->items) {
      const uint8_t segment = SegmentOf(key.bucket, key.key);
      if (segment != pass.segment && is_shared) is_shared = co_await ShareSegment(&pass);
      pass.segment = segment;
      pass.listed_bytes += sizeof(ListedRecord) + key.key.size();
      bytes += pass.listed.emplace_back(ListedRecord::Of(engine_.tree_key(), std::move(key), stored)).bytes;
    }
    if (page->done && is_shared) is_shared = co_await ShareSegment(&pass);
    co_await Pay(bytes / kReadBytesForEach);
    goes_on = !page->done;
    cursor = std::move(page->cursor);
  }
  if (stopped_ || ring_->Epoch(partition) != segments->epoch || Holders(partition).empty()) co_return false;
  if (!is_shared || engine_.ReadRoot(partition) != pass.root) co_return false;
  if (pass.whole.root != pass.root) co_return std::nullopt;  // The roots differ because some records are unreadable.
  uint64_t count = 0;
  for (const auto& [kind, records] : pass.whole.records) count += records;
  Completion<bool> done;
  replica_.DropPartition(std::move(pass.whole), std::move(pass.announced),
                         [done](absl::StatusOr<bool> dropped) mutable { done.Set(dropped.value_or(false)); });
  const bool dropped = co_await done;
  figures_.deleted += dropped ? count : 0;
  co_return dropped;
}

Task<bool> FormerRecords::ShareSegment(EqualPass* pass) {
  for (const ListedRecord& record : pass->listed) {
    pass->whole.root ^= record.hash;
    pass->whole.bytes += record.key.key.size() + record.bytes;
    ++pass->whole.records[{record.key.bucket, record.kind}];
    // The Voter, which takes part in the sequencers' elections, keeps state in memory about term promises, batch
    // entries and linearizable keys. So it must be told when such a record is dropped.
    if (ring_->ConflictOf(record.key.bucket) == ConflictPolicy::kNone) pass->announced.push_back(record.key);
  }
  co_await ProveSegment(pass);
  pass->proved.clear();
  Records lacking;
  for (ListedRecord& record : std::exchange(pass->listed, {}))
    lacking.push_back({record.key.bucket, std::move(record.key.key), record.hash});
  if (lacking.empty()) co_return true;
  co_return co_await GiveUpRecords(pass->partition, pass->segments.epoch, std::move(lacking), /*all_have_them=*/false,
                                   std::nullopt);
}

Task<void> FormerRecords::ProveSegment(EqualPass* pass) {
  std::vector<ListedRecord>& records = pass->listed;
  auto proved_end = records.end();
  pass->listed_bytes = 0;
  uint64_t hash = 0;
  for (const ListedRecord& record : records) hash ^= record.hash;
  const auto& left = pass->segments.left;
  const auto told =
      std::ranges::lower_bound(left, pass->segment, {}, [](const auto& one) { return one.first.segment; });
  // If the segment has changed since the pass began, or is only partly listed, its hash differs from its Merkle leaf.
  // Then nothing proves that the partition's current replicas have these records, so none is erased.
  if (told == left.end() || told->first.segment != pass->segment || hash != pass->tree.leaf(pass->segment)) co_return;
  if (told->second != hash) {
    // The holders' hash of the segment differs. Under load that soon holds for every segment, although most records are
    // still the same, so compare record by record.
    if (records.size() < kRecordsWorthListing || !pass->holders_list) co_return;
    LeafAsk ask{.partition = pass->partition, .lists_records = true};
    ask.parameters.cluster = ring_->cluster();
    ask.parameters.epoch = pass->segments.epoch;
    ask.segments.set(pass->segment);
    const auto answers = AskLeavesOfAll(env_, Holders(pass->partition), ask, options_.call_timeout);
    for (const auto& [holder, answer] : answers) {
      absl::StatusOr<std::vector<uint64_t>> held = co_await answer;
      pass->holders_list = held.ok();
      if (!held.ok()) co_return;
      std::ranges::sort(*held);
      const auto is_held = [&held](const ListedRecord& one) { return std::ranges::binary_search(*held, one.hash); };
      proved_end = std::stable_partition(records.begin(), proved_end, is_held);
    }
  }
  std::move(records.begin(), proved_end, std::back_inserter(pass->proved));
  records.erase(records.begin(), proved_end);
}

Task<bool> FormerRecords::EraseProved(EqualPass* pass) {
  std::vector<ListedRecord> proved = std::exchange(pass->proved, {});
  for (size_t next = 0; next < proved.size();) {
    std::vector<ListedRecord> slice;
    const uint64_t root = pass->root;
    uint64_t price = 0;
    for (; next < proved.size() && slice.size() < kErasuresAtOnce; ++next) {
      price += kErasurePriceBytes + proved[next].bytes / kReadBytesForEach;
      pass->root ^= slice.emplace_back(std::move(proved[next])).hash;
    }
    co_await Pay(price);
    const PartitionId partition = pass->partition;
    if (stopped_ || ring_->Epoch(partition) != pass->segments.epoch || Holders(partition).empty()) co_return false;
    const size_t count = slice.size();
    Completion<bool> done;
    replica_.EraseListed(std::move(slice), root,
                         [done](absl::StatusOr<bool> erased) mutable { done.Set(erased.ok() && *erased); });
    const bool erased = co_await done;
    if (!erased) co_return false;
    figures_.deleted += count;
  }
  co_return true;
}

}  // namespace henge
