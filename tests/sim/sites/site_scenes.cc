#include "tests/sim/sites/site_scenes.h"

#include <algorithm>

#include "core/model/ring/stored_key.h"
#include "tests/sim/checkers/wall_log.h"

namespace henge::sim {
namespace {

constexpr Duration kOrderTime = std::chrono::seconds(8);
// The pause after each request of an operator. It gives the member that gets the next request time to hear of the
// previous change.
constexpr Duration kTypingTime = std::chrono::milliseconds(5);
constexpr uint64_t kSiteEventsMax = uint64_t{400} * 1000 * 1000;

}  // namespace

SceneOptions SmallSite() {
  SceneOptions options;
  options.nodes = 3;
  options.reaping = {.interval = std::chrono::seconds(1),
                     .join_after = std::chrono::seconds(2),
                     .remind_after = std::chrono::seconds(10)};
  options.background_interval = std::chrono::milliseconds(20);
  options.auto_commit_joins = true;
  return options;
}

class SiteScenes::Extras final : public NodeExtras {
 public:
  Extras(SiteScenes& scenes, int site) : scenes_(scenes), site_(site) {}

  SiteLinks& LinksOf(const SimNode& node) override {
    return scenes_.links_.EndAt({site_, static_cast<int>(node.member().value())});
  }
  void OnStart(SimNode& node) override { scenes_.tap_->OnStart(site_, node); }
  void OnCommit(SimNode& node, std::span<const CommitItem> items) override {
    const RingPtr ring = node.node().ring();
    for (const CommitItem& item : items) {
      const Bucket* const bucket = ring->state().FindShared(item.key.bucket);
      if (bucket == nullptr) continue;
      size_t& bytes = scenes_.written_[{bucket->name, IsPageBucket(item.key.bucket), item.key.key}];
      bytes = std::max(bytes, item.record.object.size());
    }
    scenes_.tap_->OnCommit(site_, node, items);
  }
  void OnPeerRequest(SimNode& node, PeerRequest* request) override {
    scenes_.tap_->OnPeerRequest(site_, node, request);
  }

 private:
  SiteScenes& scenes_;
  const int site_;
};

SiteScenes::SiteScenes(uint64_t seed, WanOptions wan)
    : seed_(seed),
      scheduler_(seed, kSiteEventsMax),
      links_(scheduler_, SimRandom(seed).Split("links"), wan,
             {std::bind_front(&SiteScenes::NodeAt, this), std::bind_front(&SiteScenes::NameOf, this)}) {}

SiteScenes::~SiteScenes() = default;

void SiteScenes::Tap(SiteTap* tap) {
  tap_ = tap;
  links_.Tap(tap);
}

int SiteScenes::Found(std::string name, SceneOptions options) {
  const int site = size();
  names_.push_back(std::move(name));
  ahead_ms_.push_back(0);
  options.seed = SimRandom(seed_).Split("site", static_cast<uint64_t>(site)).seed();
  options.scheduler = &scheduler_;
  options.extras = extras_.emplace_back(std::make_unique<Extras>(*this, site)).get();
  scenes_.push_back(std::make_unique<Scene>(std::move(options)));
  return site;
}

SimNode* SiteScenes::NodeAt(SitePlace place) {
  if (place.site < 0 || place.site >= size() || place.node < 1 || place.node > at(place.site).size()) return nullptr;
  return &at(place.site).node(place.node);
}

bool SiteScenes::Until(const std::function<bool()>& done, Duration limit) {
  const SimTime until = scheduler_.now() + limit;
  while (!done()) {
    if (scheduler_.now() >= until || scheduler_.exhausted()) return false;
    Run(std::chrono::milliseconds(100));
  }
  return true;
}

int64_t SiteScenes::WallMs() const { return RightWallMs(scheduler_.now()); }

void SiteScenes::AdvanceClocks(int site, std::chrono::milliseconds by) {
  ahead_ms_[static_cast<size_t>(site)] += by.count();
  for (const auto& node : at(site).nodes()) node->JumpClock(by);
}

SimNode* SiteScenes::AnyRunning(int site) {
  for (const auto& node : at(site).nodes()) {
    if (node->running() && !node->paused()) return node.get();
  }
  return nullptr;
}

RingPtr SiteScenes::RingOf(int site) {
  RingPtr newest;
  for (const auto& node : at(site).nodes()) {
    if (!node->running()) continue;
    if (newest == nullptr || node->node().ring()->version() > newest->version()) newest = node->node().ring();
  }
  return newest;
}

bool SiteScenes::Serves(int site, const std::string& name) {
  return std::ranges::all_of(at(site).nodes(), [&name](const auto& node) {
    if (!node->running()) return true;
    const RingPtr ring = node->node().ring();
    const Bucket* const bucket = ring->state().FindBucket(name);
    return bucket != nullptr && bucket->shared() && bucket->role != SiteRole::kLoading;
  });
}

std::vector<Object> SiteScenes::CopiesOf(int site, const SharedName& name) {
  const RingPtr ring = RingOf(site);
  const Bucket* const bucket = ring->state().FindBucket(name.bucket);
  if (bucket == nullptr) return {Object()};
  const RecordKey key{PartitionOf(name.key), name.is_page ? PageBucketOf(bucket->id) : bucket->id, name.key};
  std::vector<Object> copies;
  for (const MemberId owner : ring->Owners(key.partition)) {
    copies.push_back(at(site).node(static_cast<int>(owner.value())).ReadRecord(key));
  }
  return copies;
}

// ---- Orders ----

absl::StatusOr<SiteReport> SiteScenes::Order(int site, SiteOrder order) {
  SimNode* node = &at(site).node(1 + static_cast<int>(orders_++ % static_cast<uint64_t>(at(site).size())));
  if (!node->running() || node->paused()) node = AnyRunning(site);
  if (node == nullptr) return absl::UnavailableError("no member runs");
  const auto end = std::make_shared<std::optional<absl::StatusOr<SiteReport>>>();
  node->node().OrderSites(std::move(order), kOrderTime,
                          [end](absl::StatusOr<SiteReport> report) { *end = std::move(report); });
  scheduler_.RunUntilTrue([end] { return end->has_value(); }, scheduler_.now() + 2 * kOrderTime);
  Run(kTypingTime);
  return end->value_or(absl::DeadlineExceededError("the order does not end"));
}

std::vector<std::string> SiteScenes::AddressesOf(int site) {
  std::vector<std::string> addresses;
  for (int node = 1; node <= at(site).size(); ++node) addresses.push_back(LinkAddressOf({site, node}));
  return addresses;
}

absl::Status SiteScenes::Init(int site) {
  return Order(site, {.action = SiteOrder::Action::kInit, .site = NameOf(site), .addresses = AddressesOf(site)})
      .status();
}

absl::Status SiteScenes::Add(int site, int sponsor) {
  using Action = SiteOrder::Action;
  SiteOrder order{.site = NameOf(site), .addresses = AddressesOf(site)};
  for (const Action action : {Action::kInvite, Action::kApply, Action::kAdd, Action::kJoin}) {
    order.action = action;
    absl::StatusOr<SiteReport> report =
        Order(action == Action::kInvite || action == Action::kAdd ? sponsor : site, order);
    if (!report.ok()) return report.status();
    order.ticket = std::move(report->ticket);
  }
  return absl::OkStatus();
}

absl::Status SiteScenes::CreateLocal(int site, const BucketOrder& bucket) {
  const absl::StatusOr<StateChange> change = ChangeOf(bucket);
  if (!change.ok()) return change.status();
  return at(site).Change(static_cast<int>(AnyRunning(site)->member().value()), *change);
}

absl::Status SiteScenes::CreateShared(int site, const BucketOrder& bucket, std::optional<ShareWriters> writers) {
  const absl::StatusOr<StateChange> change = ChangeOf(bucket);
  if (!change.ok()) return change.status();
  return Order(site,
               {.action = SiteOrder::Action::kShare, .bucket = bucket.name, .writers = writers, .create = *change})
      .status();
}

SiteStatus SiteScenes::StatusOf(int other, int site) {
  const absl::StatusOr<SiteReport> report = Order(site, {});
  SiteStatus found;
  // The last match wins, because the newest site with this name comes last.
  for (size_t i = 0; report.ok() && i < report->sites.size(); ++i) {
    if (report->sites[i].name == NameOf(other)) found = report->sites[i];
  }
  return found;
}

RespValue SiteScenes::Command(int site, const std::string& bucket, CommandWords words) {
  CommandRequest request{.bucket = bucket, .commands = {std::move(words)}, .budget = std::chrono::seconds(3)};
  return AwaitCommands(scheduler_, *AnyRunning(site), std::move(request)).value;
}

}  // namespace henge::sim
