#include "sites/agent/distributor.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/model/messages/ballots.h"
#include "core/model/versions/object.h"
#include "core/runtime/timer_await.h"
#include "redis/model/types/typed_record.h"
#include "sites/model/patches.h"
#include "sites/shard/site_shard.h"

namespace henge {
namespace {

constexpr Duration kDeliveryTime = std::chrono::seconds(3);
constexpr Duration kMissedPause = std::chrono::milliseconds(500);

bool IsWellFormed(const Object& object, bool typed) {
  return typed ? HasOnlyHeads(object) : !object.siblings().empty();
}

}  // namespace

// Collects the answers of the replicas to one shipment of records from another site.
struct Distributor::Tally {
  struct OfParcel {
    PartitionId partition;
    bool typed = false;
    std::vector<MemberId> done = {};
    std::vector<std::vector<uint32_t>> wanted = {};  // The records that each member of `done` wants, in the same order.
    JointEra floor = {};
  };

  bool HasQuorum(const OfParcel& parcel, const std::vector<MemberId>& members) const {
    return IsQuorum(*ring, parcel.partition, members, members);
  }

  // Combines the replicas' answers for one parcel (the records of one partition). If the sender has only offered
  // digests, it is asked for each record that no majority has.
  ParcelEnd EndOf(const OfParcel& parcel) const {
    ParcelEnd end{.done = HasQuorum(parcel, parcel.done), .floor = parcel.floor};
    std::set<uint32_t> named;
    for (const std::vector<uint32_t>& wanted : parcel.wanted) named.insert(wanted.begin(), wanted.end());
    for (const uint32_t record : named) {
      std::vector<MemberId> equal;
      for (size_t i = 0; i < parcel.done.size(); ++i) {
        if (!std::ranges::binary_search(parcel.wanted[i], record)) equal.push_back(parcel.done[i]);
      }
      if (end.done && !HasQuorum(parcel, equal)) end.wanted.push_back(record);
    }
    return end;
  }

  // Replies to the sender once all holders have answered, or earlier if further answers could not improve the result.
  void AnswerIfDecided() {
    if (done == nullptr) return;
    Shipment::Reply reply{.ends = {}, .why = why};
    for (const OfParcel& parcel : parcels) {
      const ParcelEnd& end = reply.ends.emplace_back(EndOf(parcel));
      if (unanswered > 0 && (!end.done || !end.wanted.empty())) return;
    }
    if (reply.why.empty()) reply.why = "too few of its members answer";
    std::exchange(done, nullptr)(std::move(reply));
  }

  RingPtr ring;
  Done done;
  std::vector<OfParcel> parcels = {};
  size_t unanswered = 0;
  std::string why = {};
};

bool Distributor::Sift(const ClusterState& state, RoutedParcel* routed) {
  bool typed = false;
  std::erase_if(routed->parcel.records, [&](const SharedRecord& record) {
    const Share* const share = state.sites.map.Find(record.share);
    const absl::StatusOr<Object> object = Object::Decode(record.object);
    if (!object.ok() || !IsWellFormed(*object, share != nullptr && share->typed)) {
      ++metrics_.refused;
      if (core_.said.MaySay("undecodable", core_.now())) {
        core_.env.tracer.Event(Severity::kError, "SiteRecordRefused",
                               {{"partition", uint64_t{routed->parcel.partition.value()}}});
      }
      return true;
    }
    typed = typed || (share != nullptr && share->typed);
    routed->stores = routed->stores || !std::ranges::all_of(object->siblings(), &Sibling::tombstone);
    return false;
  });
  return typed;
}

Completion<CutPart::End> Distributor::Take(SiteId from, CutPart part) {
  // A part with patches (records that are sent as differences) can't be validated here, so the sequencer validates it.
  // If a record is wrong, the sender sends it again in full.
  if (!part.is_outline && std::ranges::none_of(part.parcel.records, IsPatch)) {
    RoutedParcel sifted{.parcel = std::move(part.parcel), .epoch = {}, .era = {}};
    Sift(core_.ring()->state(), &sifted);
    part.parcel = std::move(sifted.parcel);
  }
  part.site = from;
  const int shard = core_.ShardOf(part.parcel.partition);
  return core_.AskShard<CutPart::End>(shard, [its = std::move(part)](SiteShard& there, auto done) mutable {
    there.Take(std::move(its), std::move(done));
  });
}

void Distributor::Take(SiteId from, Shipment shipment, Done done) {
  const auto tally = std::make_shared<Tally>(Tally{core_.ring(), std::move(done)});
  const Ring& ring = *tally->ring;
  Delivery all{from, shipment.is_offer};
  std::map<MemberId, std::vector<size_t>> of_holders;
  size_t bytes = 0;
  for (Parcel& parcel : shipment.parcels) {
    bytes += parcel.bytes();
    const PartitionId partition = parcel.partition;
    RoutedParcel& routed =
        all.parcels.emplace_back(RoutedParcel{std::move(parcel), ring.Epoch(partition), core_.eras(partition).era});
    tally->parcels.push_back({partition, !shipment.is_offer && Sift(ring.state(), &routed)});
    for (const MemberId holder : HoldersOf(ring, partition)) {
      // Records also go to members that gossip suspects of being down. Such a member may be the sequencer, which has to
      // reload its keys if it misses records.
      if (shipment.is_offer ? core_.is_alive(holder) : !core_.is_dead(holder))
        of_holders[holder].push_back(all.parcels.size() - 1);
    }
  }
  tally->unanswered = of_holders.size();
  for (auto& [holder, parcels] : of_holders) {
    Delivery some{from, shipment.is_offer};
    const bool gets_all = parcels.size() == all.parcels.size();
    for (size_t i = 0; !gets_all && i < parcels.size(); ++i) some.parcels.push_back(all.parcels[parcels[i]]);
    tasks_.Spawn(Deliver(tally, holder, std::move(parcels),
                         core_.AskMember(holder, gets_all ? all : some, kDeliveryTime + TimeToStore(bytes))));
  }
  if (of_holders.empty()) tally->AnswerIfDecided();
}

Task<void> Distributor::Deliver(TallyPtr tally, MemberId holder, std::vector<size_t> parcels,
                                Completion<AnswerTo<Delivery>> answer) {
  AnswerTo<Delivery> reply = co_await answer;
  for (size_t i = 0; reply.ok() && i < std::min(parcels.size(), reply->ends.size()); ++i) {
    Tally::OfParcel& parcel = tally->parcels[parcels[i]];
    ParcelEnd& end = reply->ends[i];
    parcel.floor = std::max(parcel.floor, end.floor);
    if (!end.done) continue;
    parcel.done.push_back(holder);
    parcel.wanted.push_back(std::move(end.wanted));
  }
  if (reply.ok() && !reply->why.empty())
    tally->why = absl::StrCat(tally->ring->state().NameOf(holder), ": ", reply->why);
  HENGE_CHECK(tally->unanswered > 0);
  if (--tally->unanswered == 0) NoteMissed(*tally);
  tally->AnswerIfDecided();
}

// Tells each owner that has failed to store typed records from another site that it lacks them. Records that no
// majority has stored are skipped, since the sender will ship them again.
void Distributor::NoteMissed(const Tally& tally) {
  for (const Tally::OfParcel& parcel : tally.parcels) {
    if (!parcel.typed || !tally.HasQuorum(parcel, parcel.done)) continue;
    for (const MemberId owner : tally.ring->Owners(parcel.partition)) {
      if (std::ranges::count(parcel.done, owner) > 0) continue;
      const auto [place, is_new] = missed_.try_emplace(owner);
      place->second.insert(parcel.partition);
      if (is_new) tasks_.Spawn(TellMissed(owner));
    }
  }
}

Task<void> Distributor::TellMissed(MemberId holder) {
  std::set<PartitionId>& missed = missed_.at(holder);
  while (!missed.empty() && !core_.stopped && core_.ring()->state().FindMember(holder) != nullptr) {
    if (core_.is_alive(holder)) {
      std::set<PartitionId> told = std::exchange(missed, {});
      const auto telling = core_.AskMember(holder, MissedParcels{{told.begin(), told.end()}});
      const AnswerTo<MissedParcels> heard = co_await telling;
      if (!heard.ok()) missed.merge(told);
    }
    co_await SleepUntil(core_.env.executor, core_.now() + kMissedPause);
  }
  missed_.erase(holder);
}

}  // namespace henge
