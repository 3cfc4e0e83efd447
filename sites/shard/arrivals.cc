#include "sites/shard/arrivals.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/model/ring/stored_key.h"
#include "replica/replica.h"

namespace henge {
namespace {

constexpr Duration kCutJobTime = std::chrono::seconds(3);
constexpr size_t kTurnRecordsMax = 256;
constexpr size_t kWaitingRecordsMax = 32'768;
// The pause between two groups of merges, in which the loop can poll its sockets.
constexpr Duration kLinePause = std::chrono::milliseconds(1);

// Collects the results of a delivery's parcels, and replies once all have ended.
struct DeliveryEnd {
  void End(size_t parcel, const absl::Status& status) {
    reply.ends[parcel].done = status.ok();
    if (!status.ok() && reply.why.empty()) reply.why = std::string(status.message());
    Release();
  }
  void Release() {
    HENGE_CHECK(open > 0);
    if (--open == 0) done(std::move(reply));
  }

  Shipment::Reply reply;
  SiteShard::Done<Shipment::Reply> done;
  size_t open = 0;
};
using DeliveryEndPtr = std::shared_ptr<DeliveryEnd>;

absl::Status CheckMayTake(const ShardCore& core, SiteId from, PartitionId partition) {
  if (core.FeedOf(from) == nullptr) return absl::UnavailableError("a member there exchanges no records with this site");
  // A member that has just started may have an outdated disk. Its age limit for arriving records (the joint floor)
  // could then let erased values back in (P24).
  if (core.books.doubts.Has(partition)) return absl::UnavailableError("a member there has just started");
  return absl::OkStatus();
}

BatchReplica::Place PlaceOfParcel(const ShardCore& core, const RoutedParcel& routed) {
  const PartitionId partition = routed.parcel.partition;
  return {partition, routed.epoch, std::max(routed.era, core.books.eras.Now(partition))};
}

void MergeParcel(ShardCore& core, SiteId from, RoutedParcel routed, size_t index, const DeliveryEndPtr& end) {
  const PartitionId partition = routed.parcel.partition;
  const BatchReplica::Place place = PlaceOfParcel(core, routed);
  const JointEra stamp = routed.parcel.stamp;
  BatchReplica::Merges merges{
      .records = LocalRecords(core.ring->state(), std::move(routed.parcel)), .stores = routed.stores, .arrived = true};
  merges.admit = [&core, from, partition, stamp, index, end]() -> absl::Status {
    HENGE_RETURN_IF_ERROR(CheckMayTake(core, from, partition));
    if (stamp >= core.FloorOf(partition)) return absl::OkStatus();
    end->reply.ends[index].floor = core.FloorOf(partition);
    core.env.tracer.Event(Severity::kDebug, "StaleShipmentRefused", {{"partition", uint64_t{partition.value()}}});
    return absl::OutOfRangeError("deleted records were erased there since the shipment was read");
  };
  core.replica.batches().MergeAll(place, std::move(merges),
                                  [index, end](const absl::Status& status) { end->End(index, status); });
}

void ServeLine(ShardCore& core) {
  ArrivalLine& line = core.arrivals;
  line.timer.reset();
  if (line.waiting.empty()) return;
  for (size_t taken = 0; taken < kTurnRecordsMax && !line.waiting.empty();) {
    ArrivalLine::Waiting next = std::move(line.waiting.front());
    line.waiting.pop_front();
    HENGE_CHECK(line.records >= next.records);
    line.records -= next.records;
    taken += next.records;
    next.merge();
  }
  line.timer = core.env.executor.RunAt(core.now() + kLinePause, [&core] { ServeLine(core); });
}

void CompareOffer(ShardCore& core, const RoutedParcel& routed, size_t index, const DeliveryEndPtr& end) {
  std::vector<RecordKey> names;
  std::vector<std::pair<uint32_t, uint64_t>> offered;  // The index in the parcel, and the digest, of each of `names`.
  for (size_t i = 0; i < routed.parcel.records.size(); ++i) {
    const SharedRecord& record = routed.parcel.records[i];
    std::optional<RecordKey> name = LocalName(core.ring->state(), routed.parcel.partition, record);
    if (!name.has_value()) continue;
    names.push_back(*std::move(name));
    offered.emplace_back(static_cast<uint32_t>(i), record.digest);
  }
  auto compare = [index, end, offered = std::move(offered)](const absl::StatusOr<std::vector<std::string>>& objects) {
    for (size_t i = 0; objects.ok() && i < offered.size(); ++i) {
      const std::string& object = (*objects)[i];
      if (object.empty() || ObjectDigest(object) != offered[i].second)
        end->reply.ends[index].wanted.push_back(offered[i].first);
    }
    end->End(index, objects.status());
  };
  core.replica.batches().ReadAll(PlaceOfParcel(core, routed), std::move(names), std::move(compare));
}

}  // namespace

void TakeDelivery(ShardCore& core, Delivery delivery, SiteShard::Done<Shipment::Reply> done) {
  const size_t count = delivery.parcels.size();
  const auto end =
      std::make_shared<DeliveryEnd>(DeliveryEnd{{std::vector<ParcelEnd>(count)}, std::move(done), count + 1});
  for (size_t i = 0; i < count; ++i) {
    RoutedParcel& routed = delivery.parcels[i];
    absl::Status may = CheckMayTake(core, delivery.from, routed.parcel.partition);
    if (may.ok()) may = CheckKnowsBuckets(core.ring->state(), routed.parcel);
    if (!may.ok()) {
      end->End(i, may);
    } else if (delivery.is_offer) {
      CompareOffer(core, routed, i, end);
    } else if (core.arrivals.records > kWaitingRecordsMax) {
      end->End(i, absl::UnavailableError("a member there has too many records to merge"));
    } else {
      const size_t records = routed.parcel.records.size();
      core.arrivals.records += records;
      core.arrivals.waiting.push_back(
          {records, [&core, from = delivery.from, routed = std::move(routed), i, end]() mutable {
             MergeParcel(core, from, std::move(routed), i, end);
           }});
    }
  }
  if (!core.arrivals.timer.has_value()) ServeLine(core);
  end->Release();
}

// The part goes to the sequencer as a job. The job is sent as a query, because it may safely run twice. It is declared
// long, so that it gets its whole timeout and no owner is given up as unresponsive meanwhile.
Task<void> TakeCutPart(ShardCore* core, CutPart part, SiteShard::Done<CutPart::End> done) {
  const PartitionId partition = part.parcel.partition;
  const Bucket* const bucket = FindTypedShareIn(core->ring->state(), partition);
  if (bucket == nullptr)
    co_return done({.answer = CutPart::Answer::kLost, .why = "a member there knows no such bucket"});
  const auto call = std::make_shared<SequencedCall>();
  call->key = {partition, bucket->id, std::string(PartitionTag(partition))};
  call->request = {.op = ClientOp::kQuery, .bucket = bucket->name, .key = call->key.key};
  call->request.consistency.mode = QuorumMode::kStrict;
  call->request.patient = true;
  call->job.databases.push_back({-1, bucket->id, Role::kRead});
  call->job.is_long = true;
  const size_t record_bytes = std::min<size_t>(part.record_bytes, kSocketFrameBytesMax);
  call->job.cut = EncodeFields(std::exchange(part, {}));
  call->typed = true;
  call->deadline = core->now() + kCutJobTime + TimeToStore(std::max(call->job.cut.size(), record_bytes));
  co_await core->sequencer.Serve(call);
  const std::vector<std::string>& replies = call->reply.result.replies;
  const std::optional<CutPart::End> end = replies.empty() ? std::nullopt : DecodeFields<CutPart::End>(replies.front());
  done(end.value_or(CutPart::End{.why = std::string(call->reply.status.message())}));
}

}  // namespace henge
