#include "sites/shard/shipment.h"

#include <map>
#include <utility>

#include "core/model/ring/stored_key.h"
#include "core/runtime/timer_await.h"

namespace henge {
namespace {

// A shipment above this size is split in half. Its records may have grown since their journal entries were made.
constexpr size_t kGrownBytesMax = size_t{16} << 20;
constexpr Duration kCheckPause = std::chrono::seconds(3);

using Failures = std::set<PartitionId>;
using KeysByPartition = std::map<PartitionId, std::vector<RecordKey>>;

// A shipment that is being built, with the local keys of its records.
struct Cargo {
  Shipment shipment;
  std::vector<std::vector<RecordKey>> names = {};
  size_t bytes = 0;
  size_t records = 0;
};

KeysByPartition Divide(std::vector<RecordKey> keys) {
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  KeysByPartition divided;
  for (RecordKey& key : keys) divided[key.partition].push_back(std::move(key));
  return divided;
}

// Reads `keys` into `cargo`. An absent record is skipped: its tombstone was erased, which happens only once every site
// has the tombstone.
Task<void> AddToCargo(ShardCore* core, std::vector<RecordKey> keys, std::map<PartitionId, size_t>* places, Cargo* cargo,
                      Failures* failed) {
  KeysByPartition divided = Divide(std::move(keys));
  std::vector<Completion<absl::StatusOr<std::vector<std::string>>>> reads;
  reads.reserve(divided.size());
  for (const auto& [partition, names] : divided) reads.push_back(ReadRecords(*core, partition, names));
  size_t next = 0;
  for (auto& [partition, names] : divided) {
    absl::StatusOr<std::vector<std::string>> objects = co_await reads[next++];
    if (!objects.ok()) failed->insert(partition);
    for (size_t i = 0; objects.ok() && i < names.size(); ++i) {
      const Bucket* const bucket = core->ring->state().FindShared(names[i].bucket);
      std::string& object = (*objects)[i];
      if (bucket == nullptr || object.empty()) continue;
      SharedRecord record{bucket->share, IsPageBucket(names[i].bucket), names[i].key};
      if (cargo->shipment.is_offer) {
        record.digest = ObjectDigest(object);
      } else {
        record.object = std::move(object);
      }
      cargo->bytes += record.key.size() + record.object.size();
      ++cargo->records;
      cargo->shipment.parcels[places->at(partition)].records.push_back(std::move(record));
      cargo->names[places->at(partition)].push_back(std::move(names[i]));
    }
  }
}

// Ships each page of a collection together with the key's main record (the head), and reads the head after the page.
// The shipped head is therefore at least as new as the page, and includes it in its page count.
Task<Cargo> LoadCargo(ShardCore* core, std::vector<RecordKey> keys, bool is_offer, Failures* failed) {
  Cargo cargo{{.is_offer = is_offer}};
  std::map<PartitionId, size_t> places;
  std::vector<RecordKey> pages;
  std::vector<RecordKey> heads;
  for (RecordKey& key : keys) {
    // A copy that may come from an outdated disk is not shipped, because it could bring back values whose tombstones
    // were erased since (P24).
    if (core->books.doubts.Has(key.partition)) failed->insert(key.partition);
    if (failed->contains(key.partition)) continue;
    if (places.try_emplace(key.partition, places.size()).second) {
      cargo.shipment.parcels.push_back({key.partition, core->StampOf(key.partition)});
      cargo.names.emplace_back();
    }
    const bool is_page = !is_offer && IsPageBucket(key.bucket);
    if (const std::optional<PageName> name = is_page ? ParsePageKey(key) : std::nullopt) heads.push_back(name->head);
    (is_page ? pages : heads).push_back(std::move(key));
  }
  co_await AddToCargo(core, std::move(pages), &places, &cargo, failed);
  co_await AddToCargo(core, std::move(heads), &places, &cargo, failed);
  for (Parcel& parcel : cargo.shipment.parcels) {
    if (failed->contains(parcel.partition)) parcel.records.clear();
  }
  co_return cargo;
}

// Sends the shipment. If it has only digests, returns the records that the other site asks for, with their digests.
Task<std::map<RecordKey, uint64_t>> SendCargo(ShardCore* core, Feed* feed, Cargo cargo, Failures* failed) {
  std::map<RecordKey, uint64_t> wanted;
  if (cargo.records == 0) co_return wanted;
  const std::vector<Parcel>& parcels = cargo.shipment.parcels;
  AnswerTo<Shipment> reply = absl::UnavailableError("the link is down");
  const std::string address = feed->link.target.address;
  if (core->IsOpen(*feed)) {
    if (!cargo.shipment.is_offer) feed->metrics.shipped_records += cargo.records;
    if (!cargo.shipment.is_offer) feed->metrics.shipped_bytes += cargo.bytes;
    Task<absl::StatusOr<std::string>> asking =
        feed->pipe.Exchange(EncodeLinkCall(core->HeaderFor(*feed), cargo.shipment));
    const absl::StatusOr<std::string> answer = co_await asking;
    reply = ParseAnswer<Shipment>(answer);
  }
  if (reply.ok() && reply->ends.size() != parcels.size()) reply = absl::UnavailableError("its answer doesn't fit");
  std::string failure;
  for (size_t i = 0; i < parcels.size(); ++i) {
    if (!reply.ok() || !reply->ends[i].done) {
      failed->insert(parcels[i].partition);
      failure = reply.ok() ? reply->why : std::string(reply.status().message());
    }
    if (!reply.ok() || feed->is_gone) continue;
    const ParcelEnd& end = reply->ends[i];
    if (end.floor > core->StampOf(parcels[i].partition)) core->behind({parcels[i].partition, end.floor});
    for (const uint32_t index : end.wanted) {
      if (index < parcels[i].records.size())
        wanted.emplace(std::move(cargo.names[i][index]), parcels[i].records[index].digest);
    }
  }
  // A successful comparison of digests doesn't count as progress, because a node may compare digests and still fail to
  // store records.
  if (!failure.empty() || !cargo.shipment.is_offer) core->NoteEnd(*feed, address, failure);
  co_return wanted;
}

std::vector<RecordKey> NamesOfWanted(const std::map<RecordKey, uint64_t>& wanted) {
  std::vector<RecordKey> names;
  names.reserve(wanted.size());
  for (const auto& [name, digest] : wanted) names.push_back(name);
  return names;
}

Task<std::map<RecordKey, uint64_t>> LoadAndSend(ShardCore* core, Feed* feed, std::vector<RecordKey> keys, bool is_offer,
                                                Failures* failed) {
  if (keys.empty() || feed->is_gone) co_return std::map<RecordKey, uint64_t>();
  Cargo cargo = co_await LoadCargo(core, keys, is_offer, failed);
  if (cargo.bytes <= kGrownBytesMax || keys.size() == 1)
    co_return co_await SendCargo(core, feed, std::move(cargo), failed);
  cargo = {};
  const auto middle = keys.begin() + std::ssize(keys) / 2;
  std::vector<RecordKey> first(keys.begin(), middle);
  keys.erase(keys.begin(), middle);
  co_await LoadAndSend(core, feed, std::move(first), is_offer, failed);
  co_return co_await LoadAndSend(core, feed, std::move(keys), is_offer, failed);
}

}  // namespace

Task<std::set<PartitionId>> ShipRecords(ShardCore* core, FeedPtr feed, std::vector<RecordKey> keys, ShipWay way) {
  Failures failed;
  if (way != ShipWay::kAtOnce) {
    const std::map<RecordKey, uint64_t> wanted =
        co_await LoadAndSend(core, feed.get(), std::move(keys), /*is_offer=*/true, &failed);
    keys = NamesOfWanted(wanted);
    if (way == ShipWay::kCheck && !wanted.empty()) {
      co_await SleepUntil(core->env.executor, core->now() + kCheckPause + 2 * feed->link.round_trip);
      const std::map<RecordKey, uint64_t> again =
          co_await LoadAndSend(core, feed.get(), std::move(keys), /*is_offer=*/true, &failed);
      keys = NamesOfWanted(again);
      for (const auto& [name, digest] : again) feed->metrics.check_shipped += wanted.at(name) == digest ? 1 : 0;
    }
  }
  const auto is_typed = [core](const RecordKey& key) { return core->TravelsInCuts(key.bucket); };
  std::vector<RecordKey> typed;
  std::ranges::copy_if(keys, std::back_inserter(typed), is_typed);
  std::erase_if(keys, is_typed);
  std::map<PartitionId, Completion<bool>> cuts;
  for (auto& [partition, names] : Divide(std::move(typed)))
    cuts[partition] = core->include_in_cut(feed, std::move(names));
  co_await LoadAndSend(core, feed.get(), std::move(keys), /*is_offer=*/false, &failed);
  for (const auto& [partition, cut] : cuts) {
    const bool is_applied = co_await cut;
    if (!is_applied) failed.insert(partition);
  }
  co_return failed;
}

}  // namespace henge
