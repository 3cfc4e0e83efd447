// Deliberate bugs in the replication of Redis types between sites, in the move of a bucket's writing site, and in the
// joining of a new site (S4, S21, S23 to S29, S38, S39, T54).
#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/model/ring/stored_key.h"
#include "redis/model/types/typed_value.h"
#include "replica/reaping/reap_member.h"
#include "replica/replica.h"
#include "tests/sim/sites/site_bugs.h"

namespace henge::sim {
namespace {

constexpr Duration kOwnRoundPause = std::chrono::milliseconds(500);
constexpr char kDeleteIfThere[] = "if redis.call('EXISTS', KEYS[1]) == 1 then redis.call('DEL', KEYS[1]) end";
constexpr char kDeleteIfExpired[] = "if not redis.call('GET', KEYS[1]) then redis.call('DEL', KEYS[1]) end";

std::optional<PageName> PageOf(const Parcel& parcel, const SharedRecord& record) {
  return record.is_page ? ParsePageKey({parcel.partition, PageBucketOf(BucketId(1)), record.key}) : std::nullopt;
}

class TypedBug final : public PlantedSiteBug {
 public:
  TypedBug(SiteBug bug, SiteScenes* sites) : bug_(bug), sites_(sites) {}

  void OnFounding(SceneOptions* options) override {
    if (bug_ == SiteBug::kNobodyJoins) options->reaping.join_after = std::chrono::hours(1000);
    if (bug_ == SiteBug::kNewestWins) options->upgrade.levels.newest = kLevelOfSites;
  }

  void OnStart(int site, SimNode& node) override {
    if (bug_ == SiteBug::kOwnEras && site == 0) sites_->scheduler().After(kOwnRoundPause, [this] { RaiseOwnEras(); });
    node.OnEachShard([bug = bug_](Shard& shard) {
      if (bug == SiteBug::kNoFlush) shard.reaping().FlushWith([](PartitionId, Era) { return true; });
      if (bug == SiteBug::kStaleIndex) shard.replica().OnArrival([](const RecordKey&, const Object&) {});
    });
  }

  void OnCommand(CommandWords* words) override {
    const std::string key = (*words)[1];
    if (bug_ == SiteBug::kIdleDelete && words->front() == "DEL") *words = {"EVAL", kDeleteIfThere, "1", key};
    if (bug_ == SiteBug::kEagerExpiry && words->front() == "GET") *words = {"EVAL", kDeleteIfExpired, "1", key};
  }

  void OnCommit(int site, SimNode& node, std::span<const CommitItem> items) override {
    const auto is_count = [](const CommitItem& item) { return item.arrived && item.key.key.ends_with("hits"); };
    if (bug_ != SiteBug::kMintJoins || std::ranges::none_of(items, is_count)) return;
    sites_->scheduler().After(Duration(0), [this, site, member = static_cast<int>(node.member().value())] {
      CommandRequest mint{.bucket = kWebBucket, .commands = {{"EXPIRE", "hits", "100000"}}, .budget = kOwnRoundPause};
      SendCommands(sites_->scheduler(), sites_->at(site).node(member), std::move(mint), [](const CommandEnd&) {});
    });
  }

  std::optional<std::string> OnSend(LinkTrip* trip) override {
    if (auto* const shipment = std::get_if<Shipment>(&trip->message.call); shipment != nullptr && !shipment->is_offer) {
      for (Parcel& parcel : shipment->parcels) Thin(trip->to.site, &parcel);
    }
    if (auto* const cuts = std::get_if<CutShipment>(&trip->message.call); cuts != nullptr) {
      for (CutPart& part : cuts->parts) {
        if (bug_ == SiteBug::kUnorderedCuts) part.after = 0;
        if (bug_ != SiteBug::kUnstagedCuts || part.only_asks) continue;
        part.index = 0;
        part.is_last = true;
      }
    }
    const auto* const round = std::get_if<JointCall>(&trip->message.call);
    // A sequencer triggers a round of tombstone erasure by deleting a dummy key, whose name ends in a random number.
    const auto is_request = [](const SharedRecord& record) { return absl::ascii_isdigit(record.key.back()); };
    // The bug suppresses the triggered rounds only until the run's last phase. The final checks then pass, and only the
    // size of the counter's record reveals the bug.
    const bool is_early = sites_->scheduler().now().time_since_epoch() < HabitatOf(bug_, 0).duration;
    if (bug_ == SiteBug::kCountWriters && is_early && round != nullptr &&
        std::ranges::any_of(round->records, is_request)) {
      return EncodeFields(JointCall::Reply{.answer = JointCall::Reply::Answer::kDone});
    }
    const auto* const change = std::get_if<HomeChange>(&trip->message.call);
    if (bug_ != SiteBug::kTwoHomes || change == nullptr) return std::nullopt;
    MapExchange reply{sites_->RingOf(trip->from.site)->state().sites.map};
    reply.map.Find(change->share)->home.Set(trip->message.header.to, {change->home, SiteId(), change->only_writer});
    return EncodeFields(reply);
  }

  void OnReply(const LinkTrip& trip, absl::StatusOr<std::string>* bytes) override {
    if (bug_ != SiteBug::kEarlyServing || !bytes->ok() || !std::holds_alternative<Heartbeat>(trip.message.call)) return;
    Heartbeat::Reply reply = DecodeFields<Heartbeat::Reply>(**bytes).value_or(Heartbeat::Reply());
    reply.point = {trip.message.header.from, std::max<int64_t>(reply.point.at_ms, 1), reply.map};
    *bytes = EncodeFields(reply);
  }

 private:
  // Plants the bug kOwnEras: passes off the progress of local tombstone erasure (the floor) as progress that all sites
  // have made together. Both sites take the lower of their floors, because a site with a lower floor than the other
  // would seem to run on old disks.
  void RaiseOwnEras() {
    sites_->scheduler().After(kOwnRoundPause, [this] { RaiseOwnEras(); });
    if (sites_->size() < 2 || !sites_->Serves(1, kWebBucket)) return;
    const RingPtr ring = sites_->RingOf(1);
    const PartitionId partition = StoredKey(*ring->state().FindBucket(kWebBucket), "hits").partition;
    const auto eras_at = [&](int site) { return sites_->at(site).node(1).node().eras()[partition.value()]; };
    for (const int site : {0, 1}) {
      PartitionEras eras = eras_at(site);
      eras.joint_floor = {ring->state().sites.map.generation(), std::min(eras_at(0).floor, eras_at(1).floor)};
      sites_->at(site).node(1).OnEachShard([=](Shard& shard) { shard.reaping().Learn({{partition, {.eras = eras}}}); });
    }
  }

  void Thin(int receiver, Parcel* parcel) {
    std::set<std::string> paged;
    for (const SharedRecord& record : parcel->records) {
      if (const std::optional<PageName> page = PageOf(*parcel, record); page.has_value()) paged.insert(page->head.key);
    }
    const auto is_left_out = [&](const SharedRecord& record) {
      const Object object = Object::Decode(record.object).value_or(Object());
      const std::optional<PageName> page = PageOf(*parcel, record);
      if (page.has_value()) {
        if (bug_ == SiteBug::kEarlyRelease) return page->page > pages_[{receiver, page->head.key}];
        return bug_ == SiteBug::kUnerasedRelease && std::ranges::all_of(object.siblings(), &Sibling::tombstone);
      }
      return bug_ == SiteBug::kHeadless && paged.contains(record.key);
    };
    std::erase_if(parcel->records, is_left_out);
    for (const SharedRecord& record : parcel->records) {
      const absl::StatusOr<TypedValue> head = ReadTypedValue(Object::Decode(record.object).value_or(Object()), 0);
      if (!record.is_page && head.ok()) pages_[{receiver, record.key}] = head->pages;
    }
  }

  const SiteBug bug_;
  SiteScenes* const sites_;
  // Maps a receiving site and a collection's key to the page count in the last head (the collection's first record)
  // sent there.
  std::map<std::pair<int, std::string>, uint32_t> pages_;
};

constexpr char kEndExpiredField[] = R"(
  local value = redis.call('HGET', KEYS[1], ARGV[1])
  if not value then redis.call('HSET', KEYS[1], ARGV[1], 0) redis.call('HDEL', KEYS[1], ARGV[1]) end
  return value)";

// The planted bugs for the runs of serial_world.h and forced_world.h.
class StoryBug final : public PlantedSiteBug {
 public:
  StoryBug(SiteBug bug, SiteScenes* sites) : bug_(bug), sites_(sites) {}

  // Plants two of the bugs by keeping the cluster at the formats of release 0.5. These formats can't record when a
  // field was created anew, or which stream entries a consumer group has yet to get.
  void OnFounding(SceneOptions* options) override {
    if (bug_ == SiteBug::kGuessedLives || bug_ == SiteBug::kPassedEntries)
      options->upgrade.levels.newest = kLevelOfSiteCuts;
  }

  // Plants kBlindListing: the sequencer is not told when certain keys arrive from another site. Nobody writes these
  // keys twice, so only listings go wrong, and no read gets a stale value.
  void OnStart(int /*site*/, SimNode& node) override {
    if (bug_ != SiteBug::kBlindListing) return;
    node.OnEachShard([](Shard& shard) {
      shard.replica().OnArrival([&shard](const RecordKey& key, const Object& record) {
        const bool is_listed = absl::StrContains(key.key, "left:") || absl::StrContains(key.key, "right:");
        if (!is_listed) shard.sequencer().OnArrival(key, record);
      });
    });
  }

  void OnCommand(CommandWords* words) override {
    if (bug_ == SiteBug::kEqualIds && words->front() == "XADD") (*words)[2] = absl::StrCat(sites_->WallMs(), "-0");
    if (bug_ == SiteBug::kEagerFields && words->front() == "HGET")
      *words = {"EVAL", kEndExpiredField, "1", (*words)[1], (*words)[2]};
  }

  // Plants kTornRelay: the third site passes on only some of the records that it received from the bucket's former
  // writing site.
  std::optional<std::string> OnSend(LinkTrip* trip) override {
    auto* const cuts = std::get_if<CutShipment>(&trip->message.call);
    if (bug_ != SiteBug::kTornRelay || cuts == nullptr || trip->from.site != 2) return std::nullopt;
    for (CutPart& part : cuts->parts)
      std::erase_if(part.parcel.records, [](const SharedRecord& record) { return record.key.ends_with('1'); });
    return std::nullopt;
  }

 private:
  const SiteBug bug_;
  SiteScenes* const sites_;
};

}  // namespace

std::unique_ptr<PlantedSiteBug> PlantTypedBug(SiteBug bug, SiteScenes* sites) {
  if (bug >= SiteBug::kGuessedLives) return std::make_unique<StoryBug>(bug, sites);
  return std::make_unique<TypedBug>(bug, sites);
}

}  // namespace henge::sim
