// The part of RocksEngine that drops whole partitions. It deletes no single records. Each record carries its
// partition's generation number, and one metadata write raises that number, which hides all older records (P46).
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "storage/records/commit_job.h"
#include "storage/rocksdb/batch_parts.h"
#include "storage/rocksdb/database/rocks_status.h"
#include "storage/rocksdb/database/space_reclaimer.h"
#include "storage/rocksdb/rocks_engine.h"

namespace henge {
namespace {

// A dropped partition's table files are deleted at once only from this size on. A smaller partition hardly fills a file
// by itself.
constexpr uint64_t kBytesWithOwnTables = uint64_t{16} << 20;

}  // namespace

absl::Status RocksEngine::LoadGenerations() {
  if (level() < kLevelOfTables) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> note, ReadMeta(kGenerationsName));
  const absl::Status loaded = note.has_value() ? parts_.generations->Load(*note) : absl::OkStatus();
  return loaded.ok() ? loaded : absl::DataLossError(absl::StrCat(loaded.message(), ": ", kRebuildAdvice));
}

void RocksEngine::DropPartition(WholePartition whole, Executor& loop, DropDone done) {
  uses_.fetch_add(1, std::memory_order_relaxed);
  auto job = std::make_unique<CommitJob>(std::vector<CommitItem>(), &loop, nullptr);
  job->whole = std::move(whole);
  job->dropped = std::move(done);
  parts_.commit_worker->Submit(std::move(job));
}

void RocksEngine::DropPartitions(std::span<CommitJob* const> jobs) {
  std::vector<const WholePartition*> unchanged;
  std::vector<bool> drops;
  for (const CommitJob* job : jobs) {
    drops.push_back(level() >= kLevelOfTables && leaves_.Root(job->whole->partition) == job->whole->root);
    if (drops.back()) unchanged.push_back(&*job->whole);
  }
  const absl::Status written = unchanged.empty() ? absl::OkStatus() : WriteDrops(unchanged);
  for (size_t i = 0; i < jobs.size(); ++i) {
    absl::StatusOr<bool> answer = written.ok() ? absl::StatusOr<bool>(drops[i]) : written;
    jobs[i]->loop->Post(
        [done = std::move(jobs[i]->dropped), answer = std::move(answer)]() mutable { done(std::move(answer)); });
  }
}

absl::Status RocksEngine::WriteDrops(std::span<const WholePartition* const> partitions) {
  HENGE_RETURN_IF_ERROR(parts_.sticky->Get());
  rocksdb::WriteBatch batch;
  rocksdb::Status filled;
  std::vector<PartitionId> ids;
  std::vector<LeafId> used;
  std::set<BucketId> recounted;
  TabletCounts::Counts of_tablets;
  uint64_t bytes = 0;
  for (const WholePartition* whole : partitions) {
    ids.push_back(whole->partition);
    bytes += whole->bytes;
    for (int segment = 0; segment < kTreeLeaves; ++segment) {
      const LeafId leaf{whole->partition, static_cast<uint8_t>(segment)};
      if (leaves_.Leaf(leaf) != 0 && filled.ok()) filled = PutLeaf(used.emplace_back(leaf), 0, leaves_family(), &batch);
    }
    for (const auto& [of, records] : whole->records) {
      counts_.Remove(*recounted.insert(of.first).first, of.second, records);
      tablet_counts_.Empty(of.first, whole->partition, &of_tablets);
    }
  }
  for (const BucketId bucket : recounted) {
    if (filled.ok()) filled = PutMeta(KeyCountsName(bucket), counts_.Encode(bucket), &batch);
  }
  if (filled.ok()) filled = PutTabletCounts(of_tablets, &batch);
  const std::string note = parts_.generations->EncodeAfter(ids, bytes, parts_.db->GetEnv()->NowMicros() / 1'000'000);
  if (filled.ok()) filled = PutMeta(kGenerationsName, note, &batch);
  HENGE_RETURN_IF_ERROR(WriteGroup(parts_, filled, &batch, batch.GetDataSize()));
  for (const PartitionId partition : ids) parts_.generations->NoteVacant(partition);
  HENGE_RETURN_IF_ERROR(parts_.generations->Load(note));
  for (const LeafId leaf : used) leaves_.Set(leaf, 0);
  for (const PartitionId partition : ids) sizes_.Empty(partition);
  shown_counts_.store(std::make_shared<const KeyCounts>(counts_));
  tablet_counts_.Publish(std::move(of_tablets));
  figures_.dropped += partitions.size();
  bytes_since_rest_ += bytes;
  parts_.space->NoteWrite(0, bytes);
  // The files may be deleted only now that the partitions' new generation numbers are stored, which makes all records
  // in the files obsolete. A store with blob files keeps its tables, because RocksDB would not learn that a deleted
  // table's blobs are garbage.
  if (parts_.flush_bytes != 0 || HasBlobFiles()) return absl::OkStatus();
  for (const WholePartition* whole : partitions) {
    if (whole->bytes < kBytesWithOwnTables) continue;
    const std::string begin = PartitionBegin(whole->partition), end = PartitionEnd(whole->partition);
    const rocksdb::Slice first = begin, last = end;
    const rocksdb::Status deleted = rocksdb::DeleteFilesInRange(parts_.db.get(), parts_.db->DefaultColumnFamily(),
                                                                &first, &last, /*include_end=*/false);
    if (!deleted.ok()) parts_.sticky->Fail(FatalStatus(deleted, "the store can't delete the tables of a partition"));
  }
  return parts_.sticky->Get();
}

}  // namespace henge
