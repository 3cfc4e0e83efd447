// Sends the records of a backup to their owners, through the same merge as every other record. Or only reads them, to
// find those that are damaged in all parts.
//
// The pages of a collection are looked up by its head, so that none arrives which no head counts. They are sent before
// the head, because a sequencer gives up the pages that it finds empty.
#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/model/ring/bucket_changes.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "node/backup/backup_jobs.h"
#include "node/backup/backup_sending.h"
#include "redis/model/types/typed_value.h"
#include "storage/model/backup_set.h"

namespace henge {
namespace {

constexpr size_t kBatchBytes = size_t{2} << 20;
constexpr size_t kBatchRecords = 2048;

// The tablets into which a converted bucket had split since the backup are forgotten, and so are those that it had
// `between` two conversions. Any partition that was new to it may have been one, and may have erased its deletes.
absl::Status CheckForgottenTablets(const Bucket& from, bool between, std::span<const Era> then,
                                   std::span<const PartitionEras> now) {
  if (!from.tablets.is_ranged() && !between) return absl::OkStatus();
  for (uint16_t p = 0; p < kPartitionCount; ++p) {
    const bool is_known = from.tablets.Uses(PartitionId(p)) || from.tablets.IsFormer(PartitionId(p));
    if ((is_known && !between) || now[p].era <= then[p]) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "bucket ", from.name, " was converted from other tablets since the backup, and tombstones were erased, so a ",
        "merge could bring deleted keys back. ", WaysAroundMerge(from.name)));
  }
  return absl::OkStatus();
}

}  // namespace

std::string_view NameOf(BackupOrder::Action action) {
  switch (action) {
    case BackupOrder::Action::kHold:
      return "hold";
    case BackupOrder::Action::kTake:
      return "take";
    case BackupOrder::Action::kVerify:
      return "verify";
    case BackupOrder::Action::kRestore:
      return "restore";
    case BackupOrder::Action::kDelete:
      return "delete";
    case BackupOrder::Action::kStop:
      return "stop";
    case BackupOrder::Action::kRead:
      return "read";
  }
  return "unknown";
}

// The reader and its position are the worker's.
struct BackupService::Restoring {
  struct Route {
    Bucket from;
    Bucket to;
    RestoreInto into = RestoreInto::kNew;
    bool converted = false;              // `to` is the same bucket, but has been converted since
    std::vector<BucketId> between = {};  // the ids that it has had between two conversions
    bool undeletes = false;              // `into` is kSame, and was asked for as kSameUndeleting
    bool is_doubtful = false;            // any of its keys may have been deleted without a trace
  };
  struct Batch {
    std::vector<BackupReader::Record> pages;  // of the heads in `records`, or in a later batch
    std::vector<BackupReader::Record> records;
    size_t steps = 0;  // records that were read or looked for
    bool amid_collection = false;
    uint64_t bytes = 0;
    uint64_t damaged = 0;  // records, as in BackupWork
    std::vector<PartitionId> damaged_in;
    std::vector<PartitionId> unreadable_in;
    int partition = 0;  // the present one
    bool done = false;

    bool full() const { return bytes >= kBatchBytes || steps >= kBatchRecords; }
  };

  std::unique_ptr<BackupReader> reader;
  std::map<BucketId, Route> routes;  // by the bucket's id in the backup
  bool sends = true;                 // not if the records are only read
  int partition = 0;
  int shares = 1;
  bool found = false;  // a record of the partition
  int64_t begun_ms = 0;
  std::vector<Era> eras;                   // of each partition: the oldest in any part
  std::deque<BackupReader::Record> heads;  // from the last read, waiting for their pages
  uint32_t pages_done = 0;                 // of the first one

  // A backup also has the targets of a split, and the rest of former tablets (T58).
  bool IsListed(const RecordKey& key) const {
    const auto route = routes.find(ListedBucketOf(key.bucket));
    return route != routes.end() && route->second.from.tablets.Uses(key.partition);
  }

  // By one time for the whole restore: a head that expires meanwhile must still follow its pages.
  bool BringsPages(const BackupReader::Record& record) const {
    const auto route = routes.find(record.key.bucket);
    return route != routes.end() && route->second.to.typed && HoldsPages(record.object) &&
           record.object.HasLiveValue(begun_ms);
  }

  // Adds further pages of the first waiting head, and after the last one the head.
  absl::Status TakeCollection(Batch* batch) {
    BackupReader::Record& head = heads.front();
    const absl::StatusOr<TypedValue> value = ReadTypedValue(head.object, begun_ms);
    while (value.ok() && pages_done < value->pages) {
      if (batch->full()) return absl::OkStatus();
      HENGE_ASSIGN_OR_RETURN(BackupReader::Record page, reader->FindPage(PageKey(head.key, ++pages_done)));
      ++batch->steps;
      if (page.object.empty()) continue;
      page.era = std::min(page.era, head.era);  // owners that refuse the head refuse its pages, too
      batch->bytes += page.key.key.size() + page.object.EncodedSize();
      batch->pages.push_back(std::move(page));
    }
    if (value.ok()) {
      batch->records.push_back(std::move(head));
    } else {
      ++batch->damaged;
      batch->damaged_in.push_back(head.key.partition);
    }
    heads.pop_front();
    pages_done = 0;
    return absl::OkStatus();
  }

  // Goes on to the next partition of the share. In a small backup most are empty, so that one without a record is a
  // reason to look where the next record lies.
  absl::Status GoOn() {
    partition += shares;
    if (std::exchange(found, false) || partition >= kPartitionCount) return absl::OkStatus();
    HENGE_ASSIGN_OR_RETURN(const int used, reader->NextUsed(partition));
    partition += (used - partition + shares - 1) / shares * shares;
    return absl::OkStatus();
  }

  // A record whose key is damaged could be of any bucket.
  void CountDamaged(const BackupReader::Page& page, Batch* batch) const {
    for (const auto& [bucket, records] : page.damaged) {
      if (bucket != BucketId() && !routes.contains(bucket)) continue;
      batch->damaged += records;
      batch->damaged_in.emplace_back(static_cast<uint16_t>(partition));
    }
  }

  absl::StatusOr<Batch> Next() {
    Batch batch;
    while (!batch.full() && (partition < kPartitionCount || !heads.empty())) {
      if (!heads.empty()) {
        const bool was_begun = pages_done > 0;
        HENGE_RETURN_IF_ERROR(TakeCollection(&batch));
        if (was_begun) break;  // between two collections the restore can stop
        continue;
      }
      absl::StatusOr<BackupReader::Page> page = reader->Read(PartitionId(static_cast<uint16_t>(partition)),
                                                             kBatchBytes - batch.bytes, kBatchRecords - batch.steps);
      if (!page.ok()) return page.status();
      batch.bytes += page->bytes;
      batch.steps += page->records.size();
      for (BackupReader::Record& record : page->records) {
        if (sends && !IsListed(record.key)) continue;
        if (BringsPages(record)) {
          heads.push_back(std::move(record));
        } else if (!sends || !IsPageBucket(record.key.bucket)) {
          batch.records.push_back(std::move(record));
        }
      }
      found = found || !page->records.empty();
      CountDamaged(*page, &batch);
      if (page->unreadable) batch.unreadable_in.emplace_back(static_cast<uint16_t>(partition));
      if (page->done) HENGE_RETURN_IF_ERROR(GoOn());
    }
    batch.partition = partition;
    batch.done = partition >= kPartitionCount && heads.empty();
    batch.amid_collection = pages_done > 0;
    return batch;
  }
};

absl::Status BackupService::FindRoutes(const BackupOrder& order, Restoring* restoring) const {
  absl::StatusOr<std::vector<BackupManifest>> parts = archive_->Load(order.name);
  if (!parts.ok()) return parts.status();
  if (absl::Status one = CheckOneBackup(*parts); !one.ok()) return one;
  const ClusterState& then = parts->front().state;
  const RingPtr ring = parts_.node.ring();
  if (order.action == BackupOrder::Action::kRead) {
    for (const Bucket& bucket : then.buckets) restoring->routes[bucket.id] = {};
  }
  for (BucketRoute wanted : order.buckets) {
    const bool undeletes = wanted.into == RestoreInto::kSameUndeleting;
    if (undeletes) wanted.into = RestoreInto::kSame;
    const Bucket* from = then.FindBucket(wanted.from);
    const Bucket* to = ring->state().FindBucket(wanted.to);
    if (from == nullptr) return absl::NotFoundError(absl::StrCat("the backup has no bucket ", wanted.from));
    if (to == nullptr) return absl::UnavailableError(absl::StrCat("this node knows no bucket ", wanted.to, " yet"));
    // A caller that names all buckets also names the caches, of which the backup has no record.
    if (from->cache.has_value() != to->cache.has_value()) {
      return CheckIsStored(from->cache.has_value() ? *from : *to, "be restored");
    }
    const bool converted = wanted.into == RestoreInto::kSame && MayBeConverted(*from, *to);
    absl::StatusOr<std::vector<BucketId>> between = std::vector<BucketId>();
    if (converted) between = TraceConversions(then, *from, ring->state(), *to);
    if (!between.ok() && !(undeletes && absl::IsFailedPrecondition(between.status()))) return between.status();
    if (from->typed != to->typed) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the bucket ", from->name, " of the backup is ", KindOf(*from), " and ", PlacementOf(*from), ", and ",
          to->name, " of this cluster is ", KindOf(*to), " and ", PlacementOf(*to), ": restore into a new bucket"));
    }
    HENGE_RETURN_IF_ERROR(CheckLevelOfRecords(*from, then.level, ring->state().level));
    if (from->conflict != to->conflict) {
      return absl::FailedPreconditionError(
          absl::StrCat("the buckets ", from->name, " of the backup and ", to->name,
                       " of this cluster resolve conflicts in different ways: restore into a new bucket"));
    }
    const bool same = IsSameCluster(*parts, ring->state()) && (from->id == to->id || converted);
    if (wanted.into == RestoreInto::kSame && !same) {
      return absl::FailedPreconditionError(
          absl::StrCat("the bucket ", to->name, " is not the one that the backup was taken of"));
    }
    if (wanted.into != RestoreInto::kSame) {
      HENGE_RETURN_IF_ERROR(CheckIsLocal(*to, "take another bucket's records: restore into a new one, and share that"));
    }
    const bool twice = std::any_of(restoring->routes.begin(), restoring->routes.end(), [from, to](const auto& route) {
      return route.first == from->id || route.second.to.id == to->id;
    });
    if (twice)
      return absl::InvalidArgumentError(absl::StrCat("bucket ", from->name, " or ", to->name, " is named twice"));
    restoring->routes[from->id] = {
        *from, *to, wanted.into, converted, between.value_or(std::vector<BucketId>()), undeletes, !between.ok()};
  }
  restoring->eras = parts->front().eras;
  for (const BackupManifest& part : *parts) {
    std::ranges::transform(restoring->eras, part.eras, restoring->eras.begin(), std::ranges::min);
  }
  absl::StatusOr<std::unique_ptr<BackupReader>> reader = archive_->Read(*std::move(parts));
  if (!reader.ok()) return reader.status();
  restoring->reader = *std::move(reader);
  for (const auto& [bucket, route] : restoring->routes) {
    if (route.to.typed) restoring->reader->ExpectLookups(bucket, HoldsPages);
  }
  restoring->sends = order.action == BackupOrder::Action::kRestore;
  restoring->partition = static_cast<int>(order.share);
  restoring->shares = static_cast<int>(std::max<uint32_t>(order.shares, 1));
  return absl::OkStatus();
}

Task<absl::Status> BackupService::BeginRestore(BackupOrder order) {
  auto restoring = std::make_shared<Restoring>();
  restoring->begun_ms = WallMs();
  // The ring is a snapshot that any thread may read.
  Completion<absl::Status> opening =
      Do<absl::Status>([this, order, restoring] { return FindRoutes(order, restoring.get()); });
  absl::Status opened = co_await opening;
  if (!opened.ok()) co_return opened;
  for (auto& [id, route] : restoring->routes) {
    if (!route.converted) continue;
    const absl::Status known =
        CheckForgottenTablets(route.from, !route.between.empty(), restoring->eras, parts_.node.eras());
    route.is_doubtful = route.is_doubtful || !known.ok();
    if (!route.undeletes) opened.Update(known);
  }
  if (!opened.ok()) co_return opened;
  BeginWork(order);
  tasks_.Spawn(Restore(std::move(restoring)));
  co_return absl::OkStatus();
}

std::vector<BackupService::Sending> BackupService::ToSend(const Restoring& restoring,
                                                          std::vector<BackupReader::Record> records) {
  const RingPtr ring = parts_.node.ring();
  const ClusterId cluster = ring->state().origin();
  std::vector<Sending> sending;
  sending.reserve(records.size());
  for (BackupReader::Record& record : records) {
    const auto route = restoring.routes.find(ListedBucketOf(record.key.bucket));
    std::optional<PageName> name = ParsePageKey(record.key);
    if (route == restoring.routes.end() || !name.has_value()) continue;
    const auto& [source, named, into, converted, between, undeletes, is_doubtful] = route->second;
    const Bucket* const present = ring->state().FindBucket(named.id);
    const Bucket& target = present != nullptr ? *present : named;
    const BucketId to = target.id;
    const bool live = record.object.HasLiveValue(WallMs()) || restoring.BringsPages(record);
    if (into != RestoreInto::kSame) {
      // Where nothing is, nothing needs to be deleted.
      if (!live) continue;
      record.object = WithOtherStores(record.object, cluster, to);
      if (ring->ConflictOf(to) == ConflictPolicy::kNone) record.object = BeforeAllTerms(std::move(record.object));
    }
    name->head.bucket = to;
    bool stale = false;
    if (!source.tablets.HasTabletsOf(target.tablets)) {
      const std::string_view key = ClientKey(source, name->head.key);
      stale = into == RestoreInto::kSame && MayHaveReaped(restoring, source, target, key);
      if (!CheckKeyFits(target, key).ok()) {
        // A conversion has waited for its delete.
        if (!converted && name->page == 0) ++work_->refused;
        continue;
      }
      name->head = StoredKey(target, key);
    }
    // A delete may have been erased in the former partition, or in the present one.
    if (converted || (into == RestoreInto::kSame && name->head.partition != record.key.partition)) {
      stale = stale || record.era < parts_.node.eras()[record.key.partition.value()].era;
      record.era = restoring.eras[name->head.partition.value()];
    }
    for (const BucketId former : between) record.object = WithOtherStores(record.object, cluster, former);
    if (converted) record.object = WithOtherStores(record.object, cluster, to);
    record.key = PageKey(name->head, name->page);
    const Era now = parts_.node.eras()[record.key.partition.value()].era;
    sending.push_back({.key = std::move(record.key),
                       .object = record.object.Encode(),
                       .era = RestoreStamp(into, record.era, now),
                       .live = live,
                       .stale = stale || is_doubtful});
    if (!undeletes || !live || !(sending.back().stale || record.era < now)) continue;
    // Owners may have forgotten the versions of an erased record, so these come as new ones.
    Object renewed = WithOtherStores(record.object, cluster, to);
    if (ring->ConflictOf(to) == ConflictPolicy::kNone) renewed = BeforeAllTerms(std::move(renewed));
    sending.back().if_absent = {name->head, renewed.Encode(), now};
  }
  return sending;
}

bool BackupService::MayHaveReaped(const Restoring& restoring, const Bucket& then, const Bucket& now,
                                  std::string_view key) const {
  return std::ranges::any_of(now.tablets.former(), [&, slot = PartitionOf(key).value()](const Tablet& tablet) {
    const size_t partition = tablet.partition.value();
    if (!tablet.HasSlot(slot) || (then.id == now.id && then.tablets.IsFormer(tablet.partition))) return false;
    return restoring.eras[partition] < parts_.node.eras()[partition].era;
  });
}

Task<void> BackupService::Restore(std::shared_ptr<Restoring> restoring) {
  work_->total = kPartitionCount;
  absl::Status status;
  using Batch = Restoring::Batch;
  std::map<RecordKey, bool> absent;
  TermFence fence([this] { return parts_.node.ring(); },
                  std::bind_front(&ReplicaCaller::Call, &parts_.node.replicas()));
  Completion<absl::StatusOr<Batch>> coming = Do<absl::StatusOr<Batch>>([restoring] { return restoring->Next(); });
  for (bool all = false; status.ok() && !all;) {
    absl::StatusOr<Batch> batch = co_await coming;
    status = batch.status();
    if (!status.ok()) break;
    all = batch->done;
    if (!all) coming = Do<absl::StatusOr<Batch>>([restoring] { return restoring->Next(); });
    const uint64_t bytes = batch->bytes;
    const int partition = batch->partition;
    NoteDamaged(batch->damaged, batch->damaged_in);
    NoteUnreadable(batch->unreadable_in);
    if (restoring->sends) {
      // Deletes in the restored buckets wait, so that no round makes the rest of a partition look too old.
      parts_.node.HoldReaping(parts_.home.clock.Now() + kReapingPause, [] {});
      if (!batch->pages.empty()) status = co_await Deliver(restoring.get(), std::move(batch->pages), &absent, &fence);
      if (status.ok()) status = co_await Deliver(restoring.get(), std::move(batch->records), &absent, &fence);
    } else {
      work_->records += batch->records.size();
      work_->bytes += bytes;
    }
    work_->done = static_cast<uint64_t>(std::min(partition, kPartitionCount));
    co_await Pace(bytes);
    // A restore that is stopped first brings the head of the pages that it has sent.
    if (status.ok() && (!batch->amid_collection || closed_)) status = CheckAsked();
  }
  const absl::Status fenced = co_await EndOutdatedTerms(&fence);
  status.Update(fenced);
  const bool sent = restoring->sends;
  Completion<bool> ending = Do<bool>([restoring = std::move(restoring)]() mutable {
    restoring.reset();
    return true;
  });
  co_await ending;
  if (sent) parts_.node.HoldReaping(parts_.home.clock.Now(), [] {});
  EndWork(std::move(status));
}

void BackupService::NoteDamaged(uint64_t records, const std::vector<PartitionId>& partitions) {
  work_->damaged += records;
  std::vector<PartitionId>& named = work_->damaged_in;
  for (PartitionId partition : partitions) {
    const bool is_new = named.empty() || named.back() != partition;
    if (is_new && named.size() < kDamagedPartitionsMax) named.push_back(partition);
  }
}

void BackupService::NoteUnreadable(const std::vector<PartitionId>& partitions) {
  work_->unreadable += partitions.size();
  for (PartitionId partition : partitions) {
    if (work_->unreadable_in.size() < kDamagedPartitionsMax) work_->unreadable_in.push_back(partition);
  }
}

}  // namespace henge
