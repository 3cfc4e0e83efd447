// The copy of partitions of which this node may lack much. A page of records costs one call and one sync, where the
// repair of a segment costs several for each record.
#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "core/runtime/timer_await.h"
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

// The budget spreads a page over several turns, with clients' requests between them.
constexpr size_t kMergesAtOnce = 128;
// A smaller record takes hardly less of the loop's time.
constexpr size_t kCopyPriceBytesMin = 256;

constexpr Duration kTableRoomPause = std::chrono::milliseconds(50);
constexpr size_t kCopiesComparedAtOnce = 8;

size_t BytesOfCopies(std::span<const ScannedRecord> records) {
  size_t bytes = 0;
  for (const ScannedRecord& record : records) bytes += record.key.key.size() + record.object.size();
  return bytes;
}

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
  const bool in_time = core_->env.clock.Now() < repair_until_;
  if (in_time && core_->recovery.IsRecovering(partition) &&
      core_->engine.table_room() != StoreEngine::TableRoom::kNever) {
    staged_[partition].had_nothing = had_nothing;
  }
  if (in_time) end = co_await CopyPartition(partition);
  if (const auto staged = staged_.find(partition); staged != staged_.end()) {
    staged->second.end = std::max(staged->second.end, end);
    co_return;
  }
  if (!EndCopy(partition, end, had_nothing)) co_return;
  // The repair of segments sends what only this node has. It also replaces what can't be read here.
  const absl::Status compared = co_await CompareLeaves(BranchesOf(partition));
  if (!compared.ok()) open_.insert(partition);
}

bool Round::EndCopy(PartitionId partition, CopyEnd end, bool had_nothing) {
  if (end == CopyEnd::kLater) {
    open_.insert(partition);
    look_again_ = true;
    return false;
  }
  if (end == CopyEnd::kWhole) {
    ++core_->figures.copied;
    NoteCopied(partition);
  }
  return end != CopyEnd::kWhole || !had_nothing;
}

struct Round::Copy {
  PartitionId partition;
  bool all_known = false;  // this node had no records beyond `known`
  Hashes known = {};       // ascending
  std::string cursor = {};
  bool done = false;
  size_t passed = 0;
  size_t brought = 0;
};

Task<Round::CopyEnd> Round::CopyPartition(PartitionId partition) {
  Copy copy{.partition = partition, .all_known = core_->engine.ReadRoot(partition) == 0};
  CopyEnd end = CopyEnd::kWhole;
  while (!copy.done && end == CopyEnd::kWhole) {
    const bool brings_little = copy.passed >= kKnownOfLargeCopy && copy.brought * kKnownForEach < copy.passed;
    if (brings_little && !core_->recovery.IsRecovering(partition)) {
      large_.insert(partition);
      co_return CopyEnd::kPartly;
    }
    const Completion<size_t> room = window_.Take(partition);
    const size_t bytes = co_await room;
    end = co_await CopyPage(&copy, bytes);
    window_.Return(bytes);
  }
  co_return end;
}

Task<Round::CopyEnd> Round::CopyPage(Copy* copy, size_t bytes_max) {
  const PartitionId partition = copy->partition;
  if (core_->engine.disk_class() != DiskClass::kPlenty || IsLeft(partition)) co_return CopyEnd::kLater;
  const bool listed = co_await ListKnown(copy, bytes_max);
  if (!listed) co_return CopyEnd::kPartly;
  ScanRequest request{.partition = partition, .epoch = core_->ring->Epoch(partition), .cursor = copy->cursor};
  request.bytes_max = static_cast<uint32_t>(bytes_max);
  request.for_exchange = true;
  request.era = core_->replica.EraOf(partition);
  request.known = copy->known;
  const MonotonicTime asked_at = core_->env.clock.Now();
  absl::StatusOr<PeerReply> reply = co_await Call(std::move(request), core_->options.copy_time_max);
  window_.NoteTime(bytes_max, core_->env.clock.Now() - asked_at, BudgetOf(partition).yielding());
  auto* page = reply.ok() ? std::get_if<ScanReply>(&*reply) : nullptr;
  if (page == nullptr || (!page->done && page->cursor <= copy->cursor)) co_return CopyEnd::kPartly;
  if (!page->done) window_.NoteFullPage(bytes_max);
  if (page->done && copy->cursor.empty()) window_.NoteOnlyPage(BytesOfCopies(page->items));
  copy->done = page->done;
  copy->cursor = page->cursor;
  copy->brought += page->items.size();
  if (staged_.contains(partition)) co_return co_await StagePage(partition, std::move(*page));
  co_return co_await MergePage(std::move(*page));
}

Task<bool> Round::ListKnown(Copy* copy, size_t bytes_max) {
  if (copy->all_known) co_return true;
  Completion<absl::StatusOr<StoreEngine::Page>> scanned;
  core_->engine.Scan(copy->partition, copy->cursor, bytes_max, core_->env.executor,
                     [scanned](absl::StatusOr<StoreEngine::Page> page) mutable { scanned.Set(std::move(page)); });
  const absl::StatusOr<StoreEngine::Page> page = co_await scanned;
  if (!page.ok()) co_return false;
  Hashes& known = copy->known;
  known.clear();
  for (const auto& [key, record] : page->items) {
    known.push_back(RecordHash(core_->engine.tree_key(), key.bucket, key.key, record.object));
  }
  std::sort(known.begin(), known.end());
  known.resize(std::min(known.size(), kScanKnownMax));
  copy->all_known = page->done;
  copy->passed += known.size();
  co_return true;
}

// No merge waits for the one before it, so that they share batches and syncs.
Task<Round::CopyEnd> Round::MergePage(ScanReply page, bool is_paid) {
  auto merging = std::make_shared<Merging>();
  for (size_t i = 0; i < page.items.size(); ++i) {
    ScannedRecord& item = page.items[i];
    if (i % kMergesAtOnce == 0 && !is_paid) {
      const size_t count = std::min(kMergesAtOnce, page.items.size() - i);
      const size_t bytes = BytesOfCopies({&item, count});
      co_await Pay(item.key.partition, bytes, count * kCopyPriceBytesMin);
    }
    const Bucket bucket = BucketOf(item.key.bucket, item.key.partition);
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

Task<Round::CopyEnd> Round::StagePage(PartitionId partition, ScanReply page) {
  co_await Pay(partition, BytesOfCopies(page.items), page.items.size() * kCopyPriceBytesMin);
  while (table_.bytes >= core_->options.table_bytes) {
    if (ingests_) {
      co_await AwaitTable();
    } else {
      BeginTable();
    }
  }
  core_->replica.AddToTable({partition, page.era}, std::move(page.items), &table_);
  co_return staged_[partition].end;
}

Task<void> Round::AwaitTable() {
  if (!ingests_) co_return;
  const Completion<bool> ended = awaiting_table_.emplace_back();
  co_await ended;
}

void Round::BeginTable() {
  ingests_ = true;
  CopyTable table = std::exchange(table_, {});
  const std::vector<CopyTable::Page> pages = table.pages;
  if (core_->scope.Spawn(IngestTable(shared_from_this(), std::move(table)))) return;
  ingests_ = false;
  for (const CopyTable::Page& page : pages) staged_[page.partition].end = CopyEnd::kLater;
}

Task<void> Round::IngestTable(std::shared_ptr<Round> round, CopyTable table) {
  EntropyCore& core = *round->core_;
  const size_t count = table.records.size();
  std::vector<TableRecord> left;
  if (table.bytes < core.options.table_bytes_min) {
    left = std::move(table.records);
  } else {
    const MonotonicTime until = core.env.clock.Now() + core.options.repair_time_max;
    while (core.engine.table_room() == StoreEngine::TableRoom::kLater && core.env.clock.Now() < until) {
      co_await SleepUntil(core.env.executor, core.env.clock.Now() + kTableRoomPause);
    }
    Completion<std::vector<TableRecord>> ingested;
    core.replica.Ingest(std::move(table),
                        [ingested](std::vector<TableRecord> rest) mutable { ingested.Set(std::move(rest)); });
    left = co_await ingested;
  }
  core.figures.repaired_here += count - left.size();
  // They share their syncs.
  std::map<std::pair<PartitionId, Era>, ScanReply> pages;
  for (TableRecord& record : left) {
    pages[{record.key.partition, record.era}].items.push_back({std::move(record.key), std::move(record.object)});
  }
  std::vector<Completion<bool>> merges;
  for (auto& [place, page] : pages) {
    page.era = place.second;
    if (!core.scope.Spawn(MergeLeft(round, place.first, std::move(page), merges.emplace_back()))) co_return;
  }
  for (const Completion<bool>& merged : merges) co_await merged;
  round->ingests_ = false;
  for (Completion<bool>& waiting : std::exchange(round->awaiting_table_, {})) waiting.Set(true);
}

Task<void> Round::MergeLeft(std::shared_ptr<Round> round, PartitionId partition, ScanReply page,
                            Completion<bool> done) {
  const CopyEnd end = co_await round->MergePage(std::move(page), /*is_paid=*/true);
  if (const auto staged = round->staged_.find(partition); staged != round->staged_.end())
    staged->second.end = std::max(staged->second.end, end);
  done.Set(true);
}

Task<void> Round::EndTables() {
  co_await AwaitTable();
  if (!table_.pages.empty()) BeginTable();
  co_await AwaitTable();
  std::vector<PartitionId> to_compare;
  for (const auto& [partition, copy] : std::exchange(staged_, {})) {
    if (EndCopy(partition, copy.end, copy.had_nothing)) to_compare.push_back(partition);
  }
  for (size_t first = 0; first < to_compare.size(); first += kCopiesComparedAtOnce) {
    const auto some = std::span(to_compare).subspan(first, std::min(kCopiesComparedAtOnce, to_compare.size() - first));
    std::vector<uint32_t> branches;
    for (const PartitionId partition : some) std::ranges::copy(BranchesOf(partition), std::back_inserter(branches));
    const absl::Status compared = co_await CompareLeaves(std::move(branches));
    if (!compared.ok()) open_.insert(some.begin(), some.end());
  }
}

}  // namespace henge
