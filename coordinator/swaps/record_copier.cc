#include "coordinator/swaps/record_copier.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/scan_position.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "storage/model/restored.h"

namespace henge {
namespace {

// The page size doubles while pages are sent within kQuickPageTime and have fewer records than this. More records would
// block a loop for too long.
constexpr size_t kRecordsOfGrowingPage = 2048;
constexpr Duration kQuickPageTime = std::chrono::seconds(1);
constexpr uint32_t kCopyPageBytesMax = uint32_t{2} << 20;
constexpr size_t kTabletsOfPageMax = 128;
constexpr size_t kChangedBytesOfRead = size_t{2} << 20;
constexpr size_t kChangedRecordsOfReadMax = 1024;
constexpr size_t kCopyBatchBytes = size_t{1} << 20;

bool IsMajorityOf(std::span<const MemberId> list, std::span<const MemberId> have) {
  const auto has = [have](MemberId member) { return std::ranges::count(have, member) > 0; };
  return list.empty() || static_cast<size_t>(std::ranges::count_if(list, has)) > list.size() / 2;
}

}  // namespace

// The probe is an ordinary scan, like a client's. An owner answers such a scan only if its replica is complete and was
// not restored from an old disk (P15, P24).
Task<absl::Status> RecordCopier::Probe(PartitionId partition, MonotonicTime deadline) const {
  const ScanRequest probe{.partition = partition,
                          .epoch = plan_.first_ring->Epoch(partition),
                          .cursor = {},
                          .bytes_max = 1,
                          .era = parts_.era(partition)};
  std::vector<Completion<absl::StatusOr<PeerReply>>> calls;
  for (const MemberId owner : plan_.first_ring->Owners(partition)) calls.push_back(parts_.Call(owner, probe, deadline));
  for (const Completion<absl::StatusOr<PeerReply>>& call : calls) {
    const absl::StatusOr<PeerReply> probed = co_await call;
    if (!probed.ok()) co_return absl::UnavailableError(probed.status().message());
  }
  co_return absl::OkStatus();
}

// Reads one page from all owners rather than from a quorum, since an owner that was cut off may have accepted writes
// that no other owner has.
Task<absl::StatusOr<MergedPage>> RecordCopier::ReadTablet(size_t tablet, std::string cursor) {
  const MonotonicTime deadline = plan_.StepDeadline();
  const PartitionId partition = plan_.partition(tablet);
  if (cursor.empty()) {
    if (absl::Status whole = co_await Probe(partition, deadline); !whole.ok()) co_return whole;
  }
  std::vector<Completion<absl::StatusOr<PeerReply>>> calls;
  const ScanRequest scan{.partition = partition,
                         .epoch = plan_.first_ring->Epoch(partition),
                         .cursor = std::move(cursor),
                         .bytes_max = page_bytes_,
                         .for_exchange = true,  // Includes the pages of collections.
                         .era = parts_.era(partition)};
  for (const MemberId owner : plan_.first_ring->Owners(partition)) calls.push_back(parts_.Call(owner, scan, deadline));
  std::vector<ScanReply> pages;
  for (const Completion<absl::StatusOr<PeerReply>>& call : calls) {
    absl::StatusOr<PeerReply> reply = co_await call;
    auto* const page = reply.ok() ? std::get_if<ScanReply>(&*reply) : nullptr;
    if (page == nullptr) co_return absl::UnavailableError(reply.status().message());
    pages.push_back(std::move(*page));
  }
  const RingPtr ring = parts_.ring();
  absl::StatusOr<MergedPage> merged =
      MergeScanPages(std::move(pages), [&ring](BucketId id) { return ring->ConflictOf(id); });
  if (!merged.ok()) co_return merged.status();
  if (merged->undecodable > 0)
    co_return absl::DataLossError("an owner has a damaged record, which has yet to be repaired");
  co_return merged;
}

// Reads the next page of records. One page may span several small tablets.
Task<absl::Status> RecordCopier::ReadPage() {
  read_ = sent_;
  page_.clear();
  const size_t end = std::min(plan_.partitions(), sent_.tablet + kTabletsOfPageMax);
  for (size_t bytes = 0; bytes < page_bytes_ && read_.tablet < end; read_ = {read_.tablet + 1}) {
    Task<absl::StatusOr<MergedPage>> reading = ReadTablet(read_.tablet, read_.cursor);
    absl::StatusOr<MergedPage> page = co_await reading;
    if (!page.ok()) {
      page_bytes_ = kPageBytesMin;
      co_return page.status();
    }
    bytes += page->bytes;
    std::ranges::move(page->records, std::back_inserter(page_));
    if (page->done) continue;
    read_.cursor = std::move(page->cursor);
    if (!page->records.empty()) read_.segment = SegmentOf(page_.back().key.bucket, page_.back().key.key);
    break;
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RecordCopier::SendPage() {
  const MonotonicTime begun = parts_.env.clock.Now();
  const bool grows = sends_batches_ && page_.size() < kRecordsOfGrowingPage;
  Task<absl::Status> sending = Send(std::exchange(page_, {}), plan_.StepDeadline());
  absl::Status status = co_await sending;
  if (!status.ok() || parts_.env.clock.Now() - begun > kQuickPageTime) {
    page_bytes_ = std::max(page_bytes_ / 2, kPageBytesMin);
  } else if (grows) {
    page_bytes_ = std::min(2 * page_bytes_, kCopyPageBytesMax);
  }
  if (!status.ok()) co_return status;
  sent_ = read_;
  progress_.segments =
      static_cast<uint32_t>((sent_.tablet * KeySelection::kSegments + sent_.segment) / plan_.partitions());
  co_return status;
}

bool RecordCopier::IsAhead(const RecordKey& key) const {
  if (read_.tablet == plan_.partitions()) return false;
  if (key.partition == plan_.partition(read_.tablet)) return ScanPositionOf(key.bucket, key.key) > read_.cursor;
  const TabletMap& tablets = plan_.source.tablets;
  return tablets.TabletIn(key.partition).value_or(Tablet()).first_slot > tablets[read_.tablet].first_slot;
}

Task<absl::Status> RecordCopier::CopyChanged(ChangedKeys* keys, MonotonicTime latest) {
  // A split continues when one of its buckets is flushed or dropped, so that bucket's keys are skipped.
  std::erase_if(*keys, [ring = parts_.ring()](const auto& one) { return ring->state().IsDropped(one.first.bucket); });
  absl::StatusOr<std::vector<MergedRecord>> records = co_await ReadChanged(keys, plan_.StepDeadline(latest));
  absl::Status status = records.status();
  const std::ptrdiff_t count = records.ok() ? std::ssize(*records) : 0;
  if (status.ok()) status = co_await Send(*std::move(records), plan_.StepDeadline(latest));
  if (status.ok()) {
    keys->erase(keys->begin(), std::next(keys->begin(), count));
  } else {
    records_of_read_ = 1;
  }
  co_return status;
}

// Records may be large, so the number read at once adapts to the size of the previous read. If this node is an owner,
// it reads its own copies first, and the other owners send only the records that differ.
Task<absl::StatusOr<std::vector<MergedRecord>>> RecordCopier::ReadChanged(const ChangedKeys* keys,
                                                                          MonotonicTime deadline) {
  std::vector<MergedRecord> records;
  for (auto at = keys->begin(); at != keys->end() && records.size() < records_of_read_; ++at) {
    records.push_back({at->first, Object()});
  }
  std::vector<std::optional<uint64_t>> digests(records.size());
  size_t bytes = 0;
  for (const bool own : {true, false}) {
    std::vector<std::pair<size_t, Completion<absl::StatusOr<PeerReply>>>> reads;
    for (size_t i = 0; i < records.size(); ++i) {
      const PartitionId partition = records[i].key.partition;
      const ReadRequest read{.key = records[i].key,
                             .epoch = plan_.first_ring->Epoch(partition),
                             .known_digest = digests[i],
                             .era = parts_.era(partition)};
      for (const MemberId owner : keys->at(read.key)) {
        if ((owner == parts_.self) == own) reads.emplace_back(i, parts_.Call(owner, read, deadline));
      }
    }
    for (const auto& [index, read] : reads) {
      const absl::StatusOr<PeerReply> reply = co_await read;
      const auto* const found = reply.ok() ? std::get_if<ReadReply>(&*reply) : nullptr;
      if (found == nullptr) co_return absl::UnavailableError(reply.status().message());
      if (!found->found || found->same) continue;
      if (own) digests[index] = ObjectDigest(found->object);
      absl::StatusOr<Object> copy = Object::Decode(found->object);
      if (!copy.ok()) co_return copy.status();
      bytes += found->object.size();
      records[index].object.Merge(*std::move(copy));
    }
  }
  records_of_read_ = bytes > kChangedBytesOfRead ? std::max<size_t>(records_of_read_ / 4, 1)
                                                 : std::min<size_t>(2 * records_of_read_, kChangedRecordsOfReadMax);
  co_return records;
}

std::optional<CopiedKey> RecordCopier::CopyOf(MergedRecord record, const ClusterState& state) {
  const Bucket* const bucket = state.FindBucket(ListedBucketOf(record.key.bucket));
  const std::optional<PageName> name = bucket == nullptr ? std::nullopt : ParsePageKey(record.key);
  if (!name.has_value() || record.object.empty()) return std::nullopt;
  const std::string_view key = ClientKey(*bucket, name->head.key);
  if (!plan_.copy.has_value()) {
    if (bucket->tablets.split() == nullptr) return std::nullopt;
    return CopiedKey{PageKey(KeyInTarget(*plan_.split(), bucket->id, key), name->page), record.object.Encode()};
  }
  if (bucket->id != plan_.source.id) return std::nullopt;
  if (!CheckKeyFits(*plan_.copy, key).ok()) {
    if (name->page == 0) misfits_[std::string(key)].Merge(std::move(record.object));
    return std::nullopt;
  }
  return CopiedKey{PageKey(StoredKey(*plan_.copy, key), name->page),
                   WithOtherStores(record.object, state.origin(), plan_.copy->id).Encode()};
}

RecordCopier::Sending RecordCopier::BeginSending(const Ring& ring, std::vector<CopiedKey> copies,
                                                 MonotonicTime deadline) const {
  HENGE_CHECK(!copies.empty());
  Sending sending{copies.front().key};
  const PartitionId partition = sending.first.partition;
  SwapCall call = plan_.Call(SwapStep::kStore);
  call.partition = partition;
  call.epoch = ring.Epoch(partition);
  call.era = parts_.era(partition);
  PeerRequest request;
  if (sends_batches_) {
    call.copies = std::move(copies);
    request = ControlRequest{ControlKind::kSwaps, call.Encode()};
  } else {
    HENGE_CHECK(copies.size() == 1);
    request = MergeRequest{.key = sending.first,
                           .epoch = call.epoch,
                           .object = std::move(copies.front().bytes),
                           .minter = {},
                           .cause = MergeCause::kExchange,
                           .era = call.era};
  }
  for (const MemberId holder : HoldersOf(ring, partition))
    sending.calls.emplace_back(holder, parts_.Call(holder, request, deadline));
  return sending;
}

Task<absl::Status> RecordCopier::Send(std::vector<MergedRecord> records, MonotonicTime deadline) {
  // Nothing is sent once the attempt has ended. The new partitions may already be in use and erasing tombstones, so a
  // late copy could revive a deleted key.
  if (absl::Status goes_on = plan_.CheckGoesOn(); !goes_on.ok()) co_return goes_on;
  const RingPtr ring = parts_.ring();
  const ClusterState& state = ring->state();
  std::vector<Sending> all;
  // The open batch of each partition, with its size in bytes.
  std::map<PartitionId, std::pair<size_t, std::vector<CopiedKey>>> open;
  size_t count = 0;
  for (MergedRecord& record : records) {
    // A bucket that this node doesn't know yet may have joined the split.
    if (record.key.bucket != kPromiseBucket && ListedBucketOf(record.key.bucket) >= state.next_bucket_id)
      co_return absl::UnavailableError("this node has yet to learn of a bucket");
    std::optional<CopiedKey> copy = CopyOf(std::move(record), state);
    if (!copy.has_value()) continue;
    ++count;
    const PartitionId partition = copy->key.partition;
    auto& [bytes, batch] = open[partition];
    bytes += batch.emplace_back(*std::move(copy)).bytes.size();
    if (sends_batches_ && bytes < kCopyBatchBytes) continue;
    all.push_back(BeginSending(*ring, std::move(batch), deadline));
    open.erase(partition);
  }
  for (auto& [partition, batch] : open) all.push_back(BeginSending(*ring, std::move(batch.second), deadline));
  absl::Status status;
  for (const Sending& sending : all) {
    std::vector<MemberId> have;
    absl::Status failure;
    for (const auto& [holder, call] : sending.calls) {
      const absl::StatusOr<PeerReply> reply = co_await call;
      if (reply.ok()) have.push_back(holder);
      failure.Update(reply.status());
      // A full disk fails the step even if a majority has the records. No repair could deliver the records to the full
      // replica later, and the source partition will be erased.
      if (absl::IsResourceExhausted(reply.status())) co_return reply.status();
    }
    const bool is_safe = IsMajorityOf(ring->Owners(sending.first.partition), have) &&
                         IsMajorityOf(ring->Others(sending.first.partition), have);
    if (!is_safe) status.Update(absl::UnavailableError(failure.message()));
    if (is_safe) fence_.NoteDelivered(sending.first.partition, have);
  }
  if (status.ok()) progress_.records += count;
  co_return status;
}

absl::Status RecordCopier::CheckAllKeysFit() const {
  for (const auto& [key, record] : misfits_) {
    if (!record.HasLiveValue(parts_.env.clock.WallNow().time_since_epoch().count())) continue;
    return absl::UnavailableError(
        key.empty() ? "a key has an empty name, which a spread bucket can't hold: delete or rename it"
                    : absl::StrCat("a key has a name of ", key.size(),
                                   " bytes, which a together bucket can't hold: delete or rename it"));
  }
  return absl::OkStatus();
}

Task<absl::Status> RecordCopier::HandOver(bool /*is_last*/, MonotonicTime deadline) {
  absl::Status status = co_await fence_.EndTerms(deadline);
  status.Update(CheckAllKeysFit());
  co_return status;
}

}  // namespace henge
