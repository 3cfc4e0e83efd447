#include "coordinator/swaps/conversion.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/slot.h"
#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"
#include "sequencer/model/swaps/swap_changes.h"
#include "storage/model/restored.h"

namespace henge {
namespace {

constexpr uint32_t kConversionPageBytes = uint32_t{128} << 10;
constexpr size_t kTabletsOfPageMax = 128;
constexpr size_t kChangedBytesOfRead = size_t{2} << 20;
constexpr Duration kConversionCallTime = std::chrono::seconds(10);
constexpr Duration kConversionRetryPause = std::chrono::milliseconds(250);
// The pause begins once a round has found no more changes than this, and has copied them within this time.
constexpr uint64_t kChangesOfPauseMax = 1024;
constexpr Duration kRoundBeforePauseMax = std::chrono::seconds(1);
// A pause that has failed has cost the clients much, so the next one waits.
constexpr Duration kTimeBetweenPauses = std::chrono::seconds(10);
constexpr Duration kLastChangesTime = kPauseTimeMax - std::chrono::milliseconds(750);

bool IsMajorityOf(std::span<const MemberId> list, std::span<const MemberId> have) {
  const auto has = [have](MemberId member) { return std::ranges::count(have, member) > 0; };
  return list.empty() || static_cast<size_t>(std::ranges::count_if(list, has)) > list.size() / 2;
}

}  // namespace

Conversion::Conversion(const SwapParts& parts, Bucket source, Bucket copy, ConversionProgress* progress)
    : parts_(parts),
      source_(std::move(source)),
      copy_(std::move(copy)),
      first_ring_(parts.ring()),
      number_(parts.env.random.Next64()),
      progress_(*progress) {
  for (size_t i = 0; i < source_.tablets.size(); ++i) {
    for (const MemberId owner : first_ring_->Owners(source_.tablets[i].partition)) {
      if (std::ranges::count(owners_, owner, &Owner::id) > 0) continue;
      owners_.push_back({owner});
      if (!source_.tablets.is_together()) owners_.back().shard = 0;
    }
  }
  progress_ = {.waits_for = std::move(progress_.waits_for)};
}

absl::Status Conversion::CheckGoesOn() const {
  const RingPtr ring = parts_.ring();
  if (parts_.stopped || ring->state().FindSwap(copy_.id) == nullptr)
    return absl::FailedPreconditionError("it has ended");
  for (size_t i = 0; i < source_.tablets.size(); ++i) {
    const PartitionId partition = source_.tablets[i].partition;
    if (ring->Epoch(partition) != first_ring_->Epoch(partition) || ring->MoveOf(partition) != nullptr)
      return absl::FailedPreconditionError("the bucket's partition moves to other members");
  }
  return absl::OkStatus();
}

Task<absl::Status> Conversion::Run() {
  Clock& clock = parts_.env.clock;
  absl::Status status = CheckGoesOn();
  if (status.ok()) status = co_await Track();
  if (!status.ok()) co_return status;
  for (;;) {
    status = CheckGoesOn();
    bool is_close = false;
    if (status.ok() && !has_read_all_) {
      status = co_await CopyNextPage();
    } else if (status.ok()) {
      const MonotonicTime begun = clock.Now();
      const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kChanges);
      status = changes.status();
      if (status.ok()) status = co_await fence_.EndTerms(StepDeadline());
      is_close = status.ok() && *changes <= kChangesOfPauseMax && clock.Now() - begun <= kRoundBeforePauseMax;
    }
    if (is_close && clock.Now() >= next_pause_) {
      const absl::StatusOr<bool> swapped = co_await Finish();
      if (swapped.value_or(false)) co_return absl::OkStatus();
      status = swapped.status();
    }
    if (absl::IsFailedPrecondition(status)) co_return status;
    if (!status.ok() || clock.Now() >= next_pause_) progress_.waits_for = std::string(status.message());
    if (!status.ok() || (is_close && clock.Now() < next_pause_))
      co_await SleepUntil(parts_.env.executor, clock.Now() + kConversionRetryPause);
  }
}

MonotonicTime Conversion::StepDeadline(MonotonicTime latest) const {
  return std::min(parts_.env.clock.Now() + kConversionCallTime, latest);
}

// T48: all owners note changes before the first record is read.
Task<absl::Status> Conversion::Track() {
  const MonotonicTime deadline = StepDeadline();
  const PartitionId first = source_.tablets[0].partition;
  for (size_t i = 0; i < owners_.size(); ++i) {
    const Owner owner = owners_[i];
    const auto asking = parts_.Ask(owner.id, {SwapStep::kTrack, source_.id, number_, 0, owner.shard}, deadline);
    const absl::StatusOr<SwapAnswer> answer = co_await asking;
    if (!answer.ok()) co_return answer.status();
    if (owner.shard.has_value() && answer->left > 0) owners_.push_back({owner.id, *owner.shard + 1});
    if (!first_ring_->IsOwner(first, owner.id)) continue;
    const auto probing = Probe(owner.id, first, deadline);
    const absl::StatusOr<PeerReply> probed = co_await probing;
    if (!probed.ok()) co_return probed.status();
  }
  co_return absl::OkStatus();
}

// An owner answers a client's scan only if its copy is whole, and not that of an old disk (P15, P24).
Completion<absl::StatusOr<PeerReply>> Conversion::Probe(MemberId owner, PartitionId partition,
                                                        MonotonicTime deadline) const {
  const ScanRequest probe{.partition = partition,
                          .epoch = first_ring_->Epoch(partition),
                          .cursor = {},
                          .bytes_max = 1,
                          .era = parts_.era(partition)};
  return parts_.Call(owner, probe, deadline);
}

// From all owners, since one of them may have served alone.
Task<absl::StatusOr<MergedPage>> Conversion::ReadPage(size_t tablet, std::string cursor) {
  const MonotonicTime deadline = StepDeadline();
  const PartitionId partition = source_.tablets[tablet].partition;
  std::vector<Completion<absl::StatusOr<PeerReply>>> calls;
  for (const MemberId owner : first_ring_->Owners(partition)) {
    if (tablet > 0 && cursor.empty()) calls.push_back(Probe(owner, partition, deadline));
  }
  for (; !calls.empty(); calls.pop_back()) {
    const absl::StatusOr<PeerReply> probed = co_await calls.back();
    if (!probed.ok()) co_return absl::UnavailableError(probed.status().message());
  }
  const ScanRequest scan{.partition = partition,
                         .epoch = first_ring_->Epoch(partition),
                         .cursor = std::move(cursor),
                         .bytes_max = kConversionPageBytes,
                         .for_exchange = true,  // else it has no pages of collections
                         .era = parts_.era(partition)};
  for (const MemberId owner : first_ring_->Owners(partition)) calls.push_back(parts_.Call(owner, scan, deadline));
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

// Small tablets share a page.
Task<absl::Status> Conversion::CopyNextPage() {
  const size_t tablets = source_.tablets.size();
  size_t tablet = tablet_;
  std::string cursor = cursor_;
  std::vector<MergedRecord> records;
  size_t segment = 0;  // of `tablet`
  for (size_t bytes = 0; bytes < kConversionPageBytes && tablet < std::min(tablets, tablet_ + kTabletsOfPageMax);
       ++tablet) {
    Task<absl::StatusOr<MergedPage>> reading = ReadPage(tablet, std::exchange(cursor, {}));
    absl::StatusOr<MergedPage> page = co_await reading;
    if (!page.ok()) co_return page.status();
    bytes += page->bytes;
    std::ranges::move(page->records, std::back_inserter(records));
    if (page->done) continue;
    cursor = std::move(page->cursor);
    if (!page->records.empty()) segment = SegmentOf(records.back().key.bucket, records.back().key.key);
    break;
  }
  // This also shows that no owner has restarted, perhaps on an old disk, before it gave the page.
  const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kChanges);
  if (!changes.ok()) co_return changes.status();
  if (absl::Status sent = co_await Send(std::move(records), StepDeadline()); !sent.ok()) co_return sent;
  tablet_ = tablet;
  cursor_ = std::move(cursor);
  has_read_all_ = tablet == tablets;
  progress_.segments = std::max<uint32_t>(progress_.segments, (tablet * KeySelection::kSegments + segment) / tablets);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<uint64_t>> Conversion::CopyChanges(SwapStep step, MonotonicTime latest) {
  if (absl::Status copied = co_await CopyNotedChanges(latest); !copied.ok()) co_return copied;
  const MonotonicTime deadline = StepDeadline(latest);
  std::vector<Completion<absl::StatusOr<SwapAnswer>>> questions;
  questions.reserve(owners_.size());
  for (const Owner& owner : owners_)
    questions.push_back(parts_.Ask(owner.id, {step, source_.id, number_, owner.taken, owner.shard}, deadline));
  std::vector<SwapAnswer> answers;
  uint64_t count = 0;
  for (const Completion<absl::StatusOr<SwapAnswer>>& question : questions) {
    absl::StatusOr<SwapAnswer> answer = co_await question;
    if (!answer.ok()) co_return answer.status();
    count = std::max<uint64_t>(count, answer->changed.size() + answer->left);
    answers.push_back(*std::move(answer));
  }
  progress_.behind = count;
  for (size_t i = 0; i < owners_.size(); ++i) {
    for (const RecordKey& key : answers[i].changed) changed_[key].push_back(owners_[i].id);
    owners_[i].taken += answers[i].changed.size();
  }
  if (absl::Status copied = co_await CopyNotedChanges(latest); !copied.ok()) co_return copied;
  co_return count;
}

Task<absl::Status> Conversion::CopyNotedChanges(MonotonicTime latest) {
  while (!changed_.empty()) {
    absl::StatusOr<std::vector<MergedRecord>> records = co_await ReadChanged(StepDeadline(latest));
    absl::Status status = records.status();
    const size_t count = records.ok() ? records->size() : 0;
    if (status.ok()) status = co_await Send(*std::move(records), StepDeadline(latest));
    if (!status.ok()) {
      records_of_read_ = 1;
      co_return status;
    }
    changed_.erase(changed_.begin(), std::next(changed_.begin(), static_cast<std::ptrdiff_t>(count)));
    progress_.behind -= std::min<uint64_t>(progress_.behind, count);
  }
  co_return absl::OkStatus();
}

// Each record may be large, so their number follows the size of the last ones. If the leader is an owner, the
// others send only the records that differ from its own.
Task<absl::StatusOr<std::vector<MergedRecord>>> Conversion::ReadChanged(MonotonicTime deadline) {
  std::vector<MergedRecord> records;
  for (auto at = changed_.begin(); at != changed_.end() && records.size() < records_of_read_; ++at) {
    records.push_back({at->first, Object()});
  }
  std::vector<std::optional<uint64_t>> digests(records.size());
  size_t bytes = 0;
  for (const bool own : {true, false}) {
    std::vector<std::pair<size_t, Completion<absl::StatusOr<PeerReply>>>> reads;
    for (size_t i = 0; i < records.size(); ++i) {
      const PartitionId partition = records[i].key.partition;
      const ReadRequest read{.key = records[i].key,
                             .epoch = first_ring_->Epoch(partition),
                             .known_digest = digests[i],
                             .era = parts_.era(partition)};
      for (const MemberId owner : changed_.at(read.key)) {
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
                                                 : std::min<size_t>(2 * records_of_read_, kChangesOfPauseMax);
  co_return records;
}

Task<absl::Status> Conversion::Send(std::vector<MergedRecord> records, MonotonicTime deadline) {
  // A late copy must not meet a successor that has begun to reap.
  if (absl::Status goes_on = CheckGoesOn(); !goes_on.ok()) co_return goes_on;
  const RingPtr ring = parts_.ring();
  struct Sending {
    PartitionId partition;
    std::vector<std::pair<MemberId, Completion<absl::StatusOr<PeerReply>>>> calls = {};
  };
  std::vector<Sending> all;
  for (MergedRecord& record : records) {
    const std::optional<PageName> name =
        ListedBucketOf(record.key.bucket) == source_.id ? ParsePageKey(record.key) : std::nullopt;
    if (!name.has_value() || record.object.empty()) continue;
    const std::string_view key = ClientKey(source_, name->head.key);
    if (!CheckKeyFits(copy_, key).ok()) {
      if (name->page == 0) misfits_[std::string(key)].Merge(std::move(record.object));
      continue;
    }
    const RecordKey head = StoredKey(copy_, key);
    const PartitionId partition = head.partition;
    const MergeRequest merge{.key = PageKey(head, name->page),
                             .epoch = ring->Epoch(partition),
                             .object = WithOtherStores(record.object, ring->state().origin(), copy_.id).Encode(),
                             .minter = {},
                             .cause = MergeCause::kExchange,
                             .era = parts_.era(partition)};
    Sending& sending = all.emplace_back(Sending{partition});
    for (const MemberId holder : HoldersOf(*ring, partition))
      sending.calls.emplace_back(holder, parts_.Call(holder, merge, deadline));
  }
  absl::Status status;
  for (const Sending& sending : all) {
    std::vector<MemberId> have;
    absl::Status failure;
    for (const auto& [holder, call] : sending.calls) {
      const absl::StatusOr<PeerReply> reply = co_await call;
      if (reply.ok()) have.push_back(holder);
      failure.Update(reply.status());
    }
    const bool is_safe =
        IsMajorityOf(ring->Owners(sending.partition), have) && IsMajorityOf(ring->Others(sending.partition), have);
    if (!is_safe) status.Update(absl::UnavailableError(failure.message()));
    if (is_safe) fence_.NoteDelivered({sending.partition, copy_.id, ""}, have);
  }
  if (status.ok()) progress_.records += all.size();
  co_return status;
}

absl::Status Conversion::CheckAllKeysFit() const {
  for (const auto& [key, record] : misfits_) {
    if (!record.HasLiveValue(parts_.env.clock.WallNow().time_since_epoch().count())) continue;
    return absl::UnavailableError(
        key.empty() ? "a key has an empty name, which a spread bucket can't hold: delete or rename it"
                    : absl::StrCat("a key has a name of ", key.size(),
                                   " bytes, which a together bucket can't hold: delete or rename it"));
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<bool>> Conversion::Finish() {
  HENGE_CHECK(has_read_all_);
  absl::Status status = CheckAllKeysFit();
  status.Update(parts_.CheckAllAlive());
  if (status.ok()) {
    Task<absl::Status> asking = parts_.AskAll({SwapStep::kHints, source_.id}, parts_.env.clock.Now() + kPauseTimeMax);
    status = co_await asking;
  }
  if (!status.ok()) co_return status;
  const uint64_t pause = parts_.env.random.Next64() | 1;
  const Completion<absl::Status> pausing =
      parts_.Propose([source = source_.id, copy = copy_.id, pause](const ClusterState& state) {
        return PauseBucket(state, source, copy, pause);
      });
  status = co_await pausing;
  if (status.ok()) status = co_await CopyLastChanges(pause);
  next_pause_ = parts_.env.clock.Now() + kTimeBetweenPauses;
  const absl::StatusOr<bool> swapped = co_await parts_.EndPause(source_.id, pause, status.ok());
  if (!status.ok()) co_return status;
  co_return swapped;
}

// T48: first no member can change a record any more. Only then is a round without changes the last one.
Task<absl::Status> Conversion::CopyLastChanges(uint64_t pause) {
  const MonotonicTime deadline = parts_.env.clock.Now() + kLastChangesTime;
  for (const SwapStep step : {SwapStep::kQuiet, SwapStep::kHints}) {
    Task<absl::Status> asking = parts_.AskAll({step, source_.id, pause}, deadline);
    if (absl::Status answered = co_await asking; !answered.ok()) co_return answered;
  }
  for (;;) {
    const absl::StatusOr<uint64_t> changes = co_await CopyChanges(SwapStep::kLastChanges, deadline);
    if (!changes.ok()) co_return changes.status();
    if (*changes == 0) break;
  }
  absl::Status status = co_await fence_.EndTerms(deadline);
  status.Update(CheckGoesOn());
  status.Update(CheckAllKeysFit());
  co_return status;
}

}  // namespace henge
