#include "sites/shard/cut_transfer.h"

#include <algorithm>
#include <deque>
#include <list>

#include "core/base/check.h"
#include "core/model/ring/shared_buckets.h"
#include "core/model/ring/slot.h"
#include "core/model/trees/recovery.h"
#include "core/runtime/timer_await.h"
#include "replica/background_budget.h"
#include "sites/model/shared_records.h"
#include "sites/model/staged_cuts.h"
#include "sites/shard/arrivals.h"
#include "sites/shard/shipper.h"
#include "storage/records/key_format.h"

namespace henge {
namespace {

constexpr size_t kCutPartRecordsMax = 4096;
// Maximum number of parts in flight. It allows for parts that take two round trips: one to ask which chunks the other
// site has, and one to send the rest.
constexpr size_t kCutStepsUnderWay = 10;
// The number of disk reads that fill one part. Reads are smaller than parts, so that the other site is asked about the
// next records' digests while a part is still being filled.
constexpr size_t kReadsOfPart = 2;
// Minimum size of a part in a multi-part transfer. Above the minimum, the size follows the link's flow-control window,
// so that a failure loses only a few seconds on a slow link.
constexpr size_t kStagedPartBytesMin = size_t{16} << 10;
// Maximum bytes in flight. With large records, this leaves at most two parts in flight.
constexpr size_t kCutBytesUnderWayMax = size_t{16} << 20;

// Returns the keys outside the `marked` segments, in storage order and without duplicates. That order lets the other
// site search the parts of an interrupted transfer for the same records (S37).
std::vector<RecordKey> UnmarkedInStorageOrder(std::vector<RecordKey> keys, const MarkedSegments& marked) {
  std::vector<std::pair<uint8_t, RecordKey>> placed;
  for (RecordKey& key : keys) {
    const uint8_t segment = SegmentOf(key.bucket, key.key);
    if (!marked[segment]) placed.emplace_back(segment, std::move(key));
  }
  std::ranges::sort(placed);
  keys.clear();
  for (auto& [segment, key] : placed) {
    if (keys.empty() || keys.back() != key) keys.push_back(std::move(key));
  }
  return keys;
}

class CutTransfer {
 public:
  CutTransfer(ShardCore& core, Feed& feed, CutCalls& calls, PartSender& parts, StoreEngine::Snapshot snapshot,
              CutPlan plan)
      : core_(core),
        feed_(feed),
        calls_(calls),
        parts_(parts),
        snapshot_(std::move(snapshot)),
        plan_(std::move(plan)),
        open_(plan_.header) {
    plan_.keys = UnmarkedInStorageOrder(std::move(plan_.keys), plan_.segments);
    cut_->began = core_.now();
  }
  ~CutTransfer() { cut_->has_ended = true; }

  Task<bool> Run();

 private:
  using Answer = CutPart::Answer;
  struct Offer {
    Parcel parcel;
    Completion<ParcelEnd> end;
  };
  struct Sent {
    CutPart part;
    Completion<CutPart::End> end;
  };

  PartitionId partition() const { return open_.parcel.partition; }
  bool has_read_all() const { return next_key_ == plan_.keys.size() && plan_.segments.none(); }
  // Returns true while this node owns the partition and isn't recovering it. Otherwise the store may drop records from
  // under the snapshot.
  bool OwnsCopy() const {
    return !feed_.is_gone && core_.ring->IsOwner(partition(), core_.self) && !core_.recovery.IsRecovering(partition());
  }
  Completion<absl::StatusOr<StoreEngine::Page>> ReadSnapshot(StoreEngine::SnapshotRead read);
  Task<bool> IsSnapshotWhole();
  Task<std::optional<Parcel>> Read();
  // Each of the tasks below returns false if the cut has failed.
  Task<bool> TakeOldestOffer();
  Task<bool> Add(std::vector<SharedRecord> records);
  size_t StagedPartBytes() const;
  CutPart TakePart(bool is_last);
  Task<bool> SendOpen(bool is_last);
  Task<bool> AwaitParts(size_t left_max);
  Task<bool> AwaitOldestPart();
  // Waits after a failure until the link is usable again. Returns false at once unless the other site has already
  // stored parts of this cut, since a new cut is otherwise just as cheap.
  Task<bool> AwaitRetry();

  ShardCore& core_;
  Feed& feed_;
  CutCalls& calls_;
  PartSender& parts_;
  const PartSender::CutPtr cut_ = std::make_shared<PartSender::Cut>();
  StoreEngine::Snapshot snapshot_;
  CutPlan plan_;  // What to send. `plan_.segments` shrinks to the segments that are not read yet.
  size_t next_key_ = 0;
  std::string cursor_;
  std::list<Offer> offers_;
  size_t offered_bytes_ = 0;
  CutPart open_;  // The header of the next part.
  std::deque<SharedRecord> open_records_;
  size_t open_bytes_ = 0;
  std::list<Sent> sent_;
  size_t sent_bytes_ = 0;
  bool may_have_gap_ = false;  // True if the site may lack one of the parts in flight.
  std::optional<MonotonicTime> failing_since_;
};

Task<bool> CutTransfer::Run() {
  bool goes_on = snapshot_ != nullptr;
  // A cut that compares digests, or comes from a bucket's only writing site, can pass one site's records on to a third
  // site. The snapshot must then not show a cut from that first site that is only half applied here (S39).
  const bool is_home = std::ranges::any_of(core_.ring->state().buckets, [this](const Bucket& bucket) {
    return bucket.role == SiteRole::kOnlyWriter && SharesTypedKeysIn(bucket, partition());
  });
  if (goes_on && (plan_.offers || is_home) && core_.sites().map.sites.size() > 2) goes_on = co_await IsSnapshotWhole();
  while (goes_on && !has_read_all()) {
    std::optional<Parcel> read = co_await Read();
    if (!read.has_value()) co_return false;
    if (!plan_.offers) {
      goes_on = co_await Add(std::move(read->records));
    } else if (!read->records.empty()) {
      const Completion<ParcelEnd> end = calls_.Offer(*read);
      offered_bytes_ += read->bytes();
      offers_.push_back({*std::move(read), end});
    }
    while (goes_on && (offers_.size() > kCutStepsUnderWay * kReadsOfPart || offered_bytes_ > kCutBytesUnderWayMax))
      goes_on = co_await TakeOldestOffer();
  }
  snapshot_.reset();
  while (goes_on && !offers_.empty()) goes_on = co_await TakeOldestOffer();
  // A cut that doesn't compare digests first is sent even if it is empty, because the next cut may already name it as
  // its predecessor, and wait for it at the other site.
  if (!goes_on || (plan_.offers && open_records_.empty())) co_return goes_on;
  co_return co_await SendOpen(/*is_last=*/true);
}

Completion<absl::StatusOr<StoreEngine::Page>> CutTransfer::ReadSnapshot(StoreEngine::SnapshotRead read) {
  Completion<absl::StatusOr<StoreEngine::Page>> reading;
  core_.engine.ReadSnapshot(
      std::move(read), core_.env.executor,
      [reading](absl::StatusOr<StoreEngine::Page> page) mutable { reading.Set(std::move(page)); });
  return reading;
}

// Returns false if the snapshot shows a cut from a third site that is only half applied here. Shipping that snapshot
// would expose a state that the bucket's only writing site never had, and the missing half wouldn't be shipped with it
// (S32).
Task<bool> CutTransfer::IsSnapshotWhole() {
  StoreEngine::SnapshotRead read{snapshot_, partition(), core_.options.cut_part_bytes};
  read.keys.push_back(StagedListKey(partition()));
  const auto reading = ReadSnapshot(std::move(read));
  const absl::StatusOr<StoreEngine::Page> page = co_await reading;
  if (!page.ok() || page->items.empty() || !OwnsCopy()) co_return false;
  const auto& [key, stored] = page->items.front();
  if (stored.object.empty()) co_return true;
  const absl::StatusOr<Object> list = Object::Decode(stored.object);
  if (!list.ok()) co_return false;
  const auto has_one_writer = [this](BucketId id) {
    const Bucket* const bucket = core_.ring->state().FindShared(id);
    return bucket != nullptr && !AllSitesWrite(bucket->role);
  };
  const auto tears = [&](const StagedCut& cut) {
    return cut.is_due() && cut.applied > 0 && cut.site != feed_.site &&
           std::ranges::any_of(BucketsAwaiting(cut, core_.ring->state(), partition()), has_one_writer);
  };
  const std::vector<StagedCut> staged = StagedCutsIn(*list);
  const auto half = std::ranges::find_if(staged, tears);
  if (half == staged.end()) co_return true;
  // Asks this site's sequencer about the half-applied cut, and ignores the answer. If the sequencer has died, only such
  // a job makes another owner take over and finish applying the cut.
  CutPart question{.site = half->site, .sender = half->sender, .cut = half->cut, .parcel = plan_.header.parcel};
  question.only_asks = true;
  Task<void> asking = TakeCutPart(&core_, std::move(question), [](const CutPart::End& /*end*/) {});
  co_await asking;
  co_return false;
}

// Reads the next records from the snapshot. An absent record is skipped: its tombstone was erased, which happens only
// once every site has the tombstone.
Task<std::optional<Parcel>> CutTransfer::Read() {
  HENGE_CHECK(snapshot_ != nullptr);  // A whole cut is read from one snapshot (S30).
  StoreEngine::SnapshotRead read{snapshot_, partition(),
                                 core_.options.cut_part_bytes / (plan_.offers ? kReadsOfPart : 1)};
  size_t marked = plan_.segments.any() ? 0 : plan_.segments.size();
  while (marked < plan_.segments.size() && !plan_.segments[marked]) ++marked;
  const auto keys =
      std::span(plan_.keys).subspan(next_key_, std::min(plan_.keys.size() - next_key_, kCutPartRecordsMax));
  const auto comes_first = [marked](const RecordKey& key) { return SegmentOf(key.bucket, key.key) < marked; };
  read.keys.assign(keys.begin(), std::ranges::partition_point(keys, comes_first));
  const bool scans = read.keys.empty();
  if (scans) read.cursor = std::max(cursor_, SegmentBegin({partition(), static_cast<uint8_t>(marked)}));
  const auto reading = ReadSnapshot(std::move(read));
  absl::StatusOr<StoreEngine::Page> page = co_await reading;
  if (!page.ok() || !OwnsCopy()) co_return std::nullopt;
  Parcel parcel = plan_.header.parcel;
  size_t bytes = 0;
  for (auto& [key, record] : page->items) {
    bytes += key.key.size() + record.object.size();
    const Bucket* const bucket = core_.ring->state().FindShared(key.bucket);
    if (bucket == nullptr || !SharesTypedKeysIn(*bucket, key.partition) || record.object.empty()) continue;
    if (scans && !plan_.segments[SegmentOf(key.bucket, key.key)]) continue;
    parcel.records.push_back({bucket->share, IsPageBucket(key.bucket), std::move(key.key), std::move(record.object)});
  }
  if (!scans) {
    next_key_ += page->items.size();
    co_return parcel;
  }
  feed_.metrics.walked += parcel.records.size();
  cursor_ = std::move(page->cursor);
  plan_.segments &= page->done ? MarkedSegments() : MarkedSegments().set() << LeafOfKey(cursor_).segment;
  const Duration wait = core_.budget.Take(bytes, core_.now());
  if (wait > Duration{0}) co_await SleepUntil(core_.env.executor, core_.now() + wait);
  co_return parcel;
}

Task<bool> CutTransfer::AwaitRetry() {
  may_have_gap_ = true;
  if (!failing_since_.has_value()) failing_since_ = core_.now();
  const bool is_staged = open_.index > 1 || (open_.index == 1 && !open_.is_last);
  if (!is_staged || core_.now() > *failing_since_ + kOutageBridgedMax || !OwnsCopy()) co_return false;
  co_return co_await AwaitOpenLink(&core_, &feed_, kPauseAfterFailure);
}

Task<bool> CutTransfer::TakeOldestOffer() {
  HENGE_CHECK(!offers_.empty());
  Offer offer = std::move(offers_.front());
  offers_.pop_front();
  offered_bytes_ -= offer.parcel.bytes();
  ParcelEnd end = co_await offer.end;
  while (!end.done) {
    const bool retries = co_await AwaitRetry();
    if (!retries) co_return false;
    offer.end = calls_.Offer(offer.parcel);
    end = co_await offer.end;
  }
  failing_since_.reset();
  std::vector<SharedRecord> wanted;
  for (uint32_t i = 0; i < offer.parcel.records.size(); ++i) {
    if (std::ranges::binary_search(end.wanted, i)) wanted.push_back(std::move(offer.parcel.records[i]));
  }
  co_return co_await Add(std::move(wanted));
}

// A part leaves only once another record follows it, so the last part is never empty.
Task<bool> CutTransfer::Add(std::vector<SharedRecord> records) {
  for (SharedRecord& record : records) {
    while (open_bytes_ >= (open_.index == 0 ? core_.options.cut_part_bytes : StagedPartBytes()) ||
           open_records_.size() == kCutPartRecordsMax) {
      const bool goes_on = co_await SendOpen(/*is_last=*/false);
      if (!goes_on) co_return false;
    }
    open_bytes_ += record.key.size() + record.object.size();
    open_records_.push_back(std::move(record));
  }
  co_return true;
}

size_t CutTransfer::StagedPartBytes() const {
  return std::min(std::max(feed_.pipe.window_bytes() / 2, kStagedPartBytesMin), core_.options.cut_part_bytes);
}

CutPart CutTransfer::TakePart(bool is_last) {
  open_.is_last = is_last;
  CutPart part = open_;
  ++open_.index;
  size_t bytes = 0;
  for (; !open_records_.empty() && (is_last || bytes < StagedPartBytes()); open_records_.pop_front()) {
    const SharedRecord& record = part.parcel.records.emplace_back(std::move(open_records_.front()));
    bytes += record.key.size() + record.object.size();
  }
  open_bytes_ -= bytes;
  if (part.is_whole()) return part;
  const auto place_of = [this](const SharedRecord& record) {
    const std::optional<RecordKey> name = LocalName(core_.ring->state(), partition(), record);
    return name.has_value() ? StorageKey(*name) : std::string();
  };
  HENGE_CHECK(!part.parcel.records.empty());
  part.range = {place_of(part.parcel.records.front()), place_of(part.parcel.records.back())};
  return part;
}

Task<bool> CutTransfer::SendOpen(bool is_last) {
  const bool goes_on = co_await AwaitParts(kCutStepsUnderWay);
  if (!goes_on) co_return false;
  // A cut has exactly one last part, which is sent after all its records have been read and offered (S32).
  HENGE_CHECK(!open_.is_last && (!is_last || (has_read_all() && offers_.empty())));
  CutPart part = TakePart(is_last);
  Sent& sent = sent_.emplace_back(Sent{part.is_whole() ? CutPart{.is_last = true} : part, {}});
  sent_bytes_ += sent.part.parcel.bytes();
  sent.end = parts_.Send(cut_, std::move(part));
  co_return co_await AwaitParts(is_last ? 0 : kCutStepsUnderWay);
}

// Waits until at most `left_max` parts are in flight. After a failure it waits for all parts, because the other site
// drops a part whose predecessor is missing.
Task<bool> CutTransfer::AwaitParts(size_t left_max) {
  while (sent_.size() > (may_have_gap_ ? 0 : left_max) || (sent_.size() > 1 && sent_bytes_ > kCutBytesUnderWayMax)) {
    const bool is_done = co_await AwaitOldestPart();
    if (!is_done) co_return false;
  }
  may_have_gap_ = false;
  co_return true;
}

// After a failure the site is first asked about the part, which may have arrived. The part is resent only if it is
// missing.
Task<bool> CutTransfer::AwaitOldestPart() {
  HENGE_CHECK(!sent_.empty());
  Sent sent = std::move(sent_.front());
  sent_.pop_front();
  sent_bytes_ -= sent.part.parcel.bytes();
  CutPart question = plan_.header;
  question.index = sent.part.index;
  question.is_last = sent.part.is_last;
  question.only_asks = true;
  for (bool has_asked = false;;) {
    const CutPart::End end = co_await sent.end;
    if (!feed_.is_gone && end.floor > core_.StampOf(partition())) core_.behind({partition(), end.floor});
    if (end.answer == Answer::kDone || end.answer == Answer::kWorking) failing_since_.reset();
    if (end.answer == Answer::kDone) co_return true;
    if (end.answer == Answer::kLost || sent.part.is_whole()) co_return false;
    may_have_gap_ = true;
    if (end.answer != Answer::kMissing) {
      const bool retries = co_await AwaitRetry();
      if (!retries) co_return false;
    }
    has_asked = !(has_asked && end.answer == Answer::kMissing);
    sent.end = has_asked ? calls_.Send(question) : parts_.Send(cut_, sent.part);
  }
}

}  // namespace

Task<bool> TransferCut(ShardCore* core, Feed* feed, CutCalls* calls, PartSender* parts, StoreEngine::Snapshot snapshot,
                       CutPlan plan) {
  CutTransfer transfer(*core, *feed, *calls, *parts, std::move(snapshot), std::move(plan));
  co_return co_await transfer.Run();
}

}  // namespace henge
