// Deliberate bugs in the erasure of tombstones across sites (S16 to S20): in the rounds that all sites run together, in
// the round numbers that expose outdated messages, and in the removal of a site.
#include <numeric>

#include "sites/model/member_message.h"
#include "sites/site_calls.h"
#include "tests/sim/sites/site_bugs.h"

namespace henge::sim {
namespace {

constexpr JointEra kNewestEra{INT32_MAX, Era(INT32_MAX)};

template <class Reply>
void ChangeReply(absl::StatusOr<std::string>* bytes, void (*change)(Reply*)) {
  std::optional<Reply> reply = bytes->ok() ? DecodeFields<Reply>(**bytes) : std::nullopt;
  if (!reply.has_value()) return;
  change(&*reply);
  *bytes = EncodeFields(*reply);
}

class ReapingBug final : public PlantedSiteBug {
 public:
  ReapingBug(SiteBug bug, SiteScenes* sites) : bug_(bug), sites_(sites) {}

  std::optional<std::string> OnSend(LinkTrip* trip) override {
    if (bug_ == SiteBug::kLocalStamp) Restamp(trip);
    auto* const call = std::get_if<JointCall>(&trip->message.call);
    if (call == nullptr) return std::nullopt;
    if (bug_ == SiteBug::kNoBehind) call->floor = {};
    // This bug stamps messages with each site's local round number. A site that restarted from old disks then needs no
    // shared round of tombstone erasure, so the call is answered here and never reaches that site.
    if (bug_ == SiteBug::kLocalStamp && HasGoneBack(trip->to.site)) return EncodeFields(JointCall::Reply());
    if (bug_ != SiteBug::kOwnProof) return std::nullopt;
    JointCall::Reply reply{.answer = JointCall::Reply::Answer::kDone};
    reply.proved.resize(call->records.size());
    std::iota(reply.proved.begin(), reply.proved.end(), 0);
    return EncodeFields(reply);
  }

  void OnArrival(LinkTrip* trip) override {
    if (bug_ == SiteBug::kNoFloor || bug_ == SiteBug::kLateStamp) Restamp(trip);
    const RingPtr ring = sites_->RingOf(trip->to.site);
    if (bug_ != SiteBug::kDeafToRemoval || ring == nullptr) return;
    const Site* const caller = ring->state().sites.map.Find(trip->message.header.from);
    if (caller == nullptr || !caller->is_removed()) return;
    if (std::holds_alternative<MapExchange>(trip->message.call)) trip->message.call = Probe();
    // Runs with this bug have three sites. The removed caller poses as the site that takes no part in this call.
    trip->from.site = 3 - trip->from.site - trip->to.site;
    trip->message.header.from = sites_->RingOf(trip->from.site)->state().sites.self;
  }

  void OnReply(const LinkTrip& trip, absl::StatusOr<std::string>* bytes) override {
    if (bug_ != SiteBug::kNoBehind && bug_ != SiteBug::kLocalStamp && bug_ != SiteBug::kOwnProof) return;
    if (std::holds_alternative<Heartbeat>(trip.message.call)) {
      ChangeReply<Heartbeat::Reply>(bytes, [](Heartbeat::Reply* reply) { reply->floors.clear(); });
    }
    if (std::holds_alternative<CutShipment>(trip.message.call)) {
      ChangeReply<CutShipment::Reply>(bytes, [](CutShipment::Reply* reply) {
        for (CutPart::End& end : reply->ends) end.floor = {};
      });
    }
    if (!std::holds_alternative<Shipment>(trip.message.call)) return;
    ChangeReply<Shipment::Reply>(bytes, [](Shipment::Reply* reply) {
      for (ParcelEnd& end : reply->ends) end.floor = {};
    });
  }

  void OnPeerRequest(int /*site*/, SimNode& /*node*/, PeerRequest* request) override {
    const auto* const control = std::get_if<ControlRequest>(request);
    if (bug_ != SiteBug::kRawForward || control == nullptr || control->kind != ControlKind::kSites) return;
    std::optional<MemberMessage> message = DecodeFields<MemberMessage>(control->body);
    auto* const delivery = message.has_value() ? std::get_if<Delivery>(&*message) : nullptr;
    if (delivery == nullptr) return;
    for (RoutedParcel& routed : delivery->parcels) routed.parcel.stamp = kNewestEra;
    *request = MemberRequest(*delivery);
  }

 private:
  // Returns whether the site has restarted from old disks. In runs with these bugs, nothing else restarts a node.
  bool HasGoneBack(int site) const { return sites_->at(site).node(1).starts() > 1; }

  void Restamp(LinkTrip* trip) const {
    SimNode& sender = sites_->at(trip->from.site).node(trip->from.node);
    if (!sender.running()) return;
    const auto restamp = [&](Parcel& parcel) {
      const PartitionEras& eras = sender.node().eras()[parcel.partition.value()];
      if (bug_ == SiteBug::kNoFloor) parcel.stamp = kNewestEra;
      if (bug_ == SiteBug::kLateStamp) parcel.stamp = std::max(parcel.stamp, eras.joint_era);
      if (bug_ == SiteBug::kLocalStamp) parcel.stamp.round = eras.era;
    };
    if (auto* const shipment = std::get_if<Shipment>(&trip->message.call))
      std::ranges::for_each(shipment->parcels, restamp);
    if (auto* const cuts = std::get_if<CutShipment>(&trip->message.call))
      std::ranges::for_each(cuts->parts, restamp, &CutPart::parcel);
  }

  const SiteBug bug_;
  SiteScenes* const sites_;
};

}  // namespace

std::unique_ptr<PlantedSiteBug> PlantReapingBug(SiteBug bug, SiteScenes* sites) {
  return std::make_unique<ReapingBug>(bug, sites);
}

}  // namespace henge::sim
