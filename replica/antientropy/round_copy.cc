// The copy of partitions of which this node may lack much. A page of records costs one call and one sync, where the
// repair of a segment costs several for each record.
#include <algorithm>
#include <utility>

#include "replica/antientropy/round.h"

namespace henge {
namespace {

// A partition is copied if at least so many of its segments differ, and one in so many of those that hold records.
constexpr size_t kDifferingMin = 8;
constexpr size_t kUsedForEach = 8;
// In a large partition, a few records make all segments differ. A copy that has passed so many known records, and
// brought fewer than one for each kKnownForEach, leaves the rest to the repair of segments (T31).
constexpr size_t kKnownOfLargeCopy = 8192;
constexpr size_t kKnownForEach = 64;

struct Merging {
  size_t missing = 1;  // one for the caller, until it has begun them all
  size_t merged = 0;
  bool whole = true;
  bool refused = false;  // the disk is nearly full, or this node has to learn of a round of reaping first (P24)
  Completion<bool> done;

  void End(const absl::Status& status) {
    whole = whole && status.ok();
    refused = refused || absl::IsUnavailable(status) || absl::IsResourceExhausted(status);
    if (--missing == 0) done.Set(true);
  }
};

auto NoteIn(std::shared_ptr<Merging> merging) {
  return [merging = std::move(merging)](const absl::StatusOr<MergeReply>& done) {
    merging->merged += done.ok() ? 1 : 0;
    merging->End(done.status());
  };
}

std::vector<uint32_t> BranchesOf(PartitionId partition) {
  std::vector<uint32_t> branches;
  for (uint32_t branch = 0; branch < kTreeBranches; ++branch) {
    branches.push_back(partition.value() * uint32_t{kTreeBranches} + branch);
  }
  return branches;
}

}  // namespace

bool Round::LacksMuch(PartitionId partition, size_t differing) const {
  if (differing < kDifferingMin) return false;
  const PartitionTree tree = core_->engine.ReadTree(partition);
  const auto used = kTreeLeaves - std::count(tree.leaves().begin(), tree.leaves().end(), uint64_t{0});
  return differing * kUsedForEach >= static_cast<size_t>(used);
}

void Round::ChooseCopies() {
  std::deque<LeafId> few;
  for (auto begin = to_repair_.begin(); begin != to_repair_.end();) {
    const PartitionId partition = begin->partition;
    const auto end = std::find_if(begin, to_repair_.end(), [&](LeafId leaf) { return leaf.partition != partition; });
    if (LacksMuch(partition, static_cast<size_t>(end - begin))) {
      to_copy_.push_back(partition);
    } else {
      few.insert(few.end(), begin, end);
    }
    begin = end;
  }
  to_repair_ = std::move(few);
}

Task<void> Round::CopyNext() {
  const PartitionId partition = to_copy_.front();
  to_copy_.pop_front();
  const bool had_nothing = core_->engine.ReadTree(partition) == PartitionTree();
  CopyEnd end = CopyEnd::kLater;
  if (core_->env.clock.Now() < repair_until_) end = co_await CopyPartition(partition);
  if (end == CopyEnd::kLater) {
    open_.insert(partition);
    look_again_ = true;
    co_return;
  }
  if (end == CopyEnd::kWhole) {
    ++core_->figures.copied;
    NoteCopied(partition);
  }
  if (end == CopyEnd::kWhole && had_nothing) co_return;
  // The repair of segments sends what only this node has. It also replaces what can't be read here.
  const absl::Status compared = co_await CompareLeaves(BranchesOf(partition));
  if (!compared.ok()) open_.insert(partition);
}

Task<Round::CopyEnd> Round::CopyPartition(PartitionId partition) {
  CopyEnd end = CopyEnd::kWhole;
  std::string cursor;
  size_t passed = 0;
  size_t brought = 0;
  for (bool done = false; !done && end == CopyEnd::kWhole;) {
    if (core_->engine.disk_class() != DiskClass::kPlenty || IsLeft(partition)) co_return CopyEnd::kLater;
    if (passed >= kKnownOfLargeCopy && brought * kKnownForEach < passed && !core_->recovery.IsRecovering(partition)) {
      large_.insert(partition);
      co_return CopyEnd::kPartly;
    }
    absl::StatusOr<Hashes> known = co_await KnownAfter(partition, cursor);
    if (!known.ok()) co_return CopyEnd::kPartly;
    ScanRequest request{.partition = partition, .epoch = core_->ring->Epoch(partition), .cursor = cursor};
    request.bytes_max = static_cast<uint32_t>(core_->options.copy_page_bytes);
    request.for_exchange = true;
    request.era = core_->replica.EraOf(partition);
    passed += known->size();
    request.known = *std::move(known);
    absl::StatusOr<PeerReply> reply = co_await Call(std::move(request), core_->options.copy_time_max);
    auto* page = reply.ok() ? std::get_if<ScanReply>(&*reply) : nullptr;
    if (page == nullptr) co_return CopyEnd::kPartly;
    done = page->done;
    if (!done && page->cursor <= cursor) co_return CopyEnd::kPartly;
    cursor = page->cursor;
    brought += page->items.size();
    end = co_await MergePage(std::move(*page));
  }
  co_return end;
}

Task<absl::StatusOr<Round::Hashes>> Round::KnownAfter(PartitionId partition, std::string cursor) {
  Hashes known;
  if (core_->engine.ReadTree(partition) == PartitionTree()) co_return known;
  Completion<absl::StatusOr<StoreEngine::Page>> scanned;
  core_->engine.Scan(partition, std::move(cursor), core_->options.copy_page_bytes, core_->env.executor,
                     [scanned](absl::StatusOr<StoreEngine::Page> page) mutable { scanned.Set(std::move(page)); });
  absl::StatusOr<StoreEngine::Page> page = co_await scanned;
  if (!page.ok()) co_return std::move(page).status();
  for (const auto& [key, record] : page->items) {
    known.push_back(RecordHash(core_->engine.tree_key(), key.bucket, key.key, record.object));
  }
  std::sort(known.begin(), known.end());
  known.resize(std::min(known.size(), kScanKnownMax));
  co_return known;
}

// Merges all records of the page in one turn, so that they share a batch and its sync.
Task<Round::CopyEnd> Round::MergePage(ScanReply page) {
  size_t bytes = 0;
  for (const ScannedRecord& item : page.items) bytes += item.key.key.size() + item.object.size();
  if (bytes > 0) co_await Pay(page.items.front().key.partition, bytes);
  auto merging = std::make_shared<Merging>();
  for (ScannedRecord& item : page.items) {
    const Bucket bucket = BucketOf(item.key.bucket);
    if (bucket == Bucket::kUnknown) merging->whole = false;
    if (bucket != Bucket::kKnown) continue;
    ++merging->missing;
    const LayoutEpoch epoch = core_->ring->Epoch(item.key.partition);
    MergeRequest merge{.key = std::move(item.key),
                       .epoch = epoch,
                       .object = std::move(item.object),
                       .cause = MergeCause::kExchange,
                       .era = page.era};
    core_->replica.Merge(std::move(merge), NoteIn(merging));
  }
  merging->End(absl::OkStatus());
  co_await merging->done;
  core_->figures.repaired_here += merging->merged;
  if (merging->refused) co_return CopyEnd::kLater;
  co_return merging->whole ? CopyEnd::kWhole : CopyEnd::kPartly;
}

}  // namespace henge
