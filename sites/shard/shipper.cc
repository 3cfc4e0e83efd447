#include "sites/shard/shipper.h"

#include <map>
#include <utility>
#include "core/base/check.h"

namespace henge {
namespace {

// A partition's first live owner ships its changes. The other owners wait three round trips, and at least this long,
// before they ship a change themselves.
constexpr Duration kShipperTimeMin = std::chrono::milliseconds(500);
// If the owner that ships first lags by this much, it tells the other owners that it is still at work, so that they
// don't take over.
constexpr Duration kToldLagMin = kShipperTimeMin / 2;
// The link of the owner that ships first may come up this many heartbeats later than another owner's link. The other
// owners allow for that before they take over.
constexpr int kLateHeartbeatsMax = 3;
constexpr Duration kProgressPause = std::chrono::milliseconds(500);
constexpr Duration kProgressHolds = std::chrono::seconds(2);
constexpr Duration kOverduePause = std::chrono::milliseconds(50);

}  // namespace

void Shipper::Ship(const FeedPtr& feed) {
  if (feed->first_attempts.size() < kBusyCalls || core_.now() >= feed->fresh_from) ShipFresh(feed);
  OfferOverdue(feed);
  if (core_.now() >= feed->told_at + kProgressPause) TellProgress(*feed);
}

void Shipper::ShipFresh(const FeedPtr& feed) {
  const auto is_mine = [this](const Journal::Entry& entry) {
    return entry.hash != 0 && !entry.is_large_merge && core_.ShipperOf(entry.key.partition) == core_.self;
  };
  while (feed->HasCapacity()) {
    Load load = TakeLoad(*feed, &feed->next_fresh, MonotonicTime::max(), is_mine);
    if (load.numbers.empty()) return;
    feed->fresh_from = core_.now() + std::min(kBusyPauseMax, feed->link.round_trip / 4);
    tasks_.Spawn(Send(feed, std::move(load), ShipWay::kAtOnce));
  }
}

MonotonicTime Shipper::OverdueBefore(const Feed& feed) const {
  const MonotonicTime now = core_.now();
  const Duration timeout = std::max(kShipperTimeMin, 3 * feed.link.round_trip);
  if (now < feed.link.up_since + kLateHeartbeatsMax * core_.options.heartbeat + timeout) return MonotonicTime::min();
  Duration lag{0};
  for (const auto& [member, progress] : feed.others) {
    if (now >= progress.lags_until) continue;
    // The lag that a slow owner has reported is assumed to have grown since the report. Its long shipment must still be
    // in flight: had it arrived, that owner's Receipt would have removed the journal entries here.
    const Duration since_told =
        progress.lag >= kToldLagMin ? now - (progress.lags_until - kProgressHolds) : Duration{0};
    lag = std::max(lag, progress.lag + since_told);
  }
  return now - timeout - lag;
}

void Shipper::OfferOverdue(const FeedPtr& feed) {
  if (core_.now() < feed->overdue_from) return;
  const MonotonicTime before = OverdueBefore(*feed);
  const auto any = [](const Journal::Entry&) { return true; };
  while (feed->HasCapacity()) {
    Load load = TakeLoad(*feed, &feed->next_overdue, before, any);
    if (load.numbers.empty()) {
      feed->next_overdue = 0;
      const bool has_failed = core_.now() < feed->failed_at + kPauseAfterFailure;
      feed->overdue_from = core_.now() + (has_failed ? kPauseAfterFailure : kOverduePause);
      return;
    }
    tasks_.Spawn(Send(feed, std::move(load), ShipWay::kOfferFirst));
  }
}

Shipper::Load Shipper::TakeLoad(const Feed& feed, uint64_t* next, MonotonicTime until,
                                absl::FunctionRef<bool(const Journal::Entry&)> wants) {
  Journal& journal = core_.journal;
  const size_t bytes_max = std::min(kShipmentBytesMax, feed.pipe.window_bytes() / 2);
  Load load;
  for (*next = std::max(*next, journal.OldestOpen(feed.lane)); *next < journal.end(); ++*next) {
    Journal::Entry& entry = *journal.Find(*next);
    if (entry.at > until || load.numbers.size() == kShipmentRecordsMax || load.bytes >= bytes_max) break;
    if (entry.typed && core_.sites().uses_cuts()) continue;
    if ((entry.open & ~entry.busy & feed.bit()) == 0 || !wants(entry)) continue;
    entry.busy |= feed.bit();
    if (load.numbers.empty()) load.oldest = entry.at;
    // A key whose previous journal entry is already in this shipment is not added again, so a hot key is read only
    // once.
    if (!std::ranges::binary_search(load.numbers, entry.previous)) {
      load.keys.push_back(entry.key);
      load.bytes += kRecordOverheadBytes + entry.key.key.size() + entry.bytes;
    }
    load.numbers.push_back(*next);
    load.hashes.push_back({entry.key.partition, entry.hash});
  }
  return load;
}

Task<void> Shipper::Send(FeedPtr feed, Load load, ShipWay way) {
  feed->bytes_in_flight += load.bytes;
  if (way == ShipWay::kAtOnce) feed->first_attempts.emplace(load.numbers.front(), load.oldest);
  const std::set<PartitionId> failed = co_await ShipRecords(&core_, feed, std::move(load.keys), way);
  HENGE_CHECK(feed->bytes_in_flight >= load.bytes);
  feed->bytes_in_flight -= load.bytes;
  if (way == ShipWay::kAtOnce) feed->first_attempts.erase(load.numbers.front());
  if (feed->is_gone) co_return;
  std::vector<Receipt::Record> shipped;
  for (size_t i = 0; i < load.numbers.size(); ++i) {
    if (!failed.contains(load.hashes[i].partition)) {
      core_.journal.End(load.numbers[i], feed->bit());
      if (load.hashes[i].hash != 0) shipped.push_back(load.hashes[i]);
    } else if (Journal::Entry* const entry = core_.journal.Find(load.numbers[i]); entry != nullptr) {
      entry->busy &= ~feed->bit();
    }
  }
  TellOwners(*feed, shipped);
  core_.on_progress();
}

// ---- Receipts ----

Receipt Shipper::ReceiptFor(Feed& feed) {
  const MonotonicTime now = core_.now();
  MonotonicTime oldest = now;
  if (const Journal::Entry* const next = core_.journal.Find(feed.next_fresh); next != nullptr) oldest = next->at;
  if (!feed.first_attempts.empty()) oldest = std::min(oldest, feed.first_attempts.begin()->second);
  oldest = std::min(oldest, feed.cuts_since);
  const int64_t lag_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now - oldest).count();
  return {feed.site, static_cast<uint32_t>(std::min<int64_t>(lag_ms, INT32_MAX)), now < feed.walked_until};
}

void Shipper::TellOwners(Feed& feed, const std::vector<Receipt::Record>& shipped) {
  const Receipt progress = ReceiptFor(feed);
  std::map<MemberId, Receipt> receipts;
  for (const Receipt::Record& record : shipped) {
    for (const MemberId owner : core_.ring->Owners(record.partition)) {
      if (owner != core_.self) receipts.try_emplace(owner, progress).first->second.records.push_back(record);
    }
  }
  for (const auto& [owner, receipt] : receipts) Tell(owner, receipt);
}

void Shipper::TellProgress(Feed& feed) {
  const Receipt progress = ReceiptFor(feed);
  if (!progress.walks && std::chrono::milliseconds(progress.lag_ms) < kToldLagMin) return;
  feed.told_at = core_.now();
  for (const Member& member : core_.ring->state().members) {
    if (member.id != core_.self) Tell(member.id, progress);
  }
}

// A lost Receipt needs no retry. An owner that misses it just asks the other site itself whether it has the records.
void Shipper::Tell(MemberId member, const Receipt& receipt) {
  if (!core_.IsAlive(member)) return;
  core_.env.transport.Call(member, MemberRequest(receipt), core_.now() + kProgressHolds,
                           [](const absl::StatusOr<PeerReply>&) {});
}

void Shipper::Take(MemberId from, const Receipt& receipt) {
  const FeedPtr feed = core_.FeedOf(receipt.site);
  if (feed == nullptr) return;
  // Each shard of the other member reports its own lag, and the largest lag counts.
  const MonotonicTime now = core_.now();
  const Duration lag = std::chrono::milliseconds(receipt.lag_ms);
  Feed::Progress& progress = feed->others[from];
  if (lag >= progress.lag || now >= progress.lags_until - kProgressHolds / 2) {
    progress.lag = lag;
    progress.lags_until = now + kProgressHolds;
  }
  if (receipt.walks) progress.walks_until = now + kProgressHolds;
  for (const Receipt::Record& record : receipt.records) core_.journal.EndEqual(record.hash, feed->bit());
  if (!receipt.records.empty()) core_.on_progress();
}

}  // namespace henge
