// Deliberate bugs in the replication between sites (S7 to S13): in the journal of unsent changes, in the messages that
// carry records, and in the comparisons that find records that another site lacks.
#include <algorithm>
#include <deque>
#include <map>

#include "sites/model/member_message.h"
#include "sites/shard/site_shard.h"
#include "tests/sim/sites/site_bugs.h"

namespace henge::sim {
namespace {

constexpr size_t kEntriesKept = 16;
constexpr int kEchoesMax = 3;

// Removes an entry from the node's journal of unsent changes. It forges the messages (receipts) which say that another
// owner has already sent the record to each site.
void EndEntry(SimNode& node, Receipt::Record entry) {
  const RingPtr ring = node.node().ring();
  for (const Site* const site : ring->state().sites.Others()) {
    node.OnEachShard([from = node.member(), receipt = Receipt{site->id, 0, false, {entry}}](Shard& shard) {
      shard.sites().Take(from, receipt);
    });
  }
}

class JournalBug final : public PlantedSiteBug {
 public:
  JournalBug(SiteBug bug, SiteScenes* sites) : bug_(bug), sites_(sites) {}

  void OnCommit(int /*site*/, SimNode& node, std::span<const CommitItem> items) override {
    for (const CommitItem& item : items) {
      if (item.erase || item.arrived) continue;
      const Receipt::Record entry{item.key.partition, item.hash};
      newest_[{&node, item.key.key}] = entry;
      keys_[item.hash] = item.key.key;
      if (HasNoEntry(node, Object::Decode(item.record.object).value_or(Object()))) EndEntry(node, entry);
      std::deque<Receipt::Record>& kept = kept_[&node];
      kept.push_back(entry);
      if (kept.size() <= kEntriesKept) continue;
      if (bug_ == SiteBug::kDropOverflow) EndEntry(node, kept.front());
      kept.pop_front();
    }
  }

  void OnPeerRequest(int /*site*/, SimNode& node, PeerRequest* request) override {
    const auto* const control = std::get_if<ControlRequest>(request);
    if (bug_ != SiteBug::kReceiptByKey || control == nullptr || control->kind != ControlKind::kSites) return;
    const std::optional<MemberMessage> message = DecodeFields<MemberMessage>(control->body);
    const Receipt* const receipt = message.has_value() ? std::get_if<Receipt>(&*message) : nullptr;
    for (size_t i = 0; receipt != nullptr && i < receipt->records.size(); ++i) {
      EndNewest(node, keys_[receipt->records[i].hash]);
    }
  }

  std::optional<std::string> OnSend(LinkTrip* trip) override {
    auto* const shipment = std::get_if<Shipment>(&trip->message.call);
    if (shipment == nullptr) return std::nullopt;
    if (bug_ == SiteBug::kNoWalk) LeaveOutRelayed(*trip, shipment);
    if (shipment->is_offer) return OffersNothing(*trip) ? std::optional(AllDone(*shipment)) : std::nullopt;
    if (bug_ != SiteBug::kEarlyAck) return std::nullopt;
    sites_->links().Inject(*trip, WanOptions().delay);
    return AllDone(*shipment);
  }

  void OnArrival(LinkTrip* trip) override {
    if (bug_ != SiteBug::kEcho || !std::holds_alternative<Shipment>(trip->message.call)) return;
    // Sending a few shipments back to their sender is enough to show the bug. Sending all back would make the run slow.
    if (!trip->is_late && ++echoes_ > kEchoesMax) return;
    LinkTrip back{trip->to, trip->from, trip->message};
    std::swap(back.message.header.from, back.message.header.to);
    sites_->links().Inject(std::move(back), WanOptions().delay);
  }

  void OnReply(const LinkTrip& trip, absl::StatusOr<std::string>* reply) override {
    const auto* const shipment = std::get_if<Shipment>(&trip.message.call);
    if (bug_ != SiteBug::kAckByKey || shipment == nullptr || !reply->ok()) return;
    for (const Parcel& parcel : shipment->parcels) {
      for (const SharedRecord& record : parcel.records) {
        for (const auto& node : sites_->at(trip.from.site).nodes()) EndNewest(*node, record.key);
      }
    }
  }

 private:
  bool HasNoEntry(SimNode& node, const Object& object) const {
    if (bug_ == SiteBug::kMinterOnly) {
      return std::ranges::none_of(object.siblings(),
                                  [&](const Sibling& s) { return s.dot.actor.store == node.store_id(); });
    }
    const RingPtr ring = node.node().ring();
    return bug_ == SiteBug::kNeverJournalLink && std::ranges::any_of(object.vv().entries(), [&](const auto& entry) {
             return std::ranges::count(ring->state().members, entry.actor.store, &Member::store) == 0;
           });
  }

  void EndNewest(SimNode& node, const std::string& key) {
    const auto newest = newest_.find({&node, key});
    if (newest != newest_.end() && node.running()) EndEntry(node, newest->second);
  }

  // Removes from `shipment` each record in which the sending node wrote no version itself. A node sends such records
  // only when a comparison has found that the other site lacks them.
  void LeaveOutRelayed(const LinkTrip& trip, Shipment* shipment) const {
    const StoreId own = sites_->at(trip.from.site).node(trip.from.node).store_id();
    const auto is_relayed = [own](const SharedRecord& record) {
      const Object object = Object::Decode(record.object).value_or(Object());
      return !object.empty() &&
             std::ranges::none_of(object.siblings(), [own](const Sibling& s) { return s.dot.actor.store == own; });
    };
    for (Parcel& parcel : shipment->parcels) std::erase_if(parcel.records, is_relayed);
  }

  bool OffersNothing(const LinkTrip& trip) const {
    const RingPtr ring = sites_->RingOf(trip.from.site);
    if (bug_ == SiteBug::kUnannouncedLoss) return ring->state().sites.map.Find(trip.message.header.to)->losses > 0;
    // In runs with this bug each site begins with one node, so any other node is a new owner.
    return bug_ == SiteBug::kSilentCopy && trip.from.node > 1;
  }

  const SiteBug bug_;
  SiteScenes* const sites_;
  // Nothing iterates over these maps, so their pointer keys keep the run deterministic.
  std::map<std::pair<const SimNode*, std::string>, Receipt::Record> newest_;
  std::map<const SimNode*, std::deque<Receipt::Record>> kept_;
  std::map<uint64_t, std::string> keys_;  // The key of each record, by the record's hash.
  int echoes_ = 0;
};

}  // namespace

std::unique_ptr<PlantedSiteBug> PlantJournalBug(SiteBug bug, SiteScenes* sites) {
  return std::make_unique<JournalBug>(bug, sites);
}

}  // namespace henge::sim
