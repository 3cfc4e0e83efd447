// Several clusters that a test directs by hand, in one virtual time, with links between them.
//
// Every call that waits advances virtual time, so a scheduler event must not make such a call. Clusters are numbered
// from 0.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "membership/state/bucket_order.h"
#include "sites/model/site_order.h"
#include "tests/sim/cluster/command_client.h"
#include "tests/sim/cluster/scene.h"
#include "tests/sim/sites/sim_links.h"

namespace henge::sim {

// A LinkTap that also observes events inside the nodes, as NodeExtras does.
class SiteTap : public LinkTap {
 public:
  virtual void OnStart(int /*site*/, SimNode& /*node*/) {}
  virtual void OnCommit(int /*site*/, SimNode& /*node*/, std::span<const CommitItem> /*items*/) {}
  virtual void OnPeerRequest(int /*site*/, SimNode& /*node*/, PeerRequest* /*request*/) {}
};

// Identifies a record in the same way at all sites.
struct SharedName {
  std::string bucket;
  bool is_page = false;
  std::string key;

  auto operator<=>(const SharedName&) const = default;
};

// Returns the options for a cluster of three nodes that erase tombstones within seconds.
SceneOptions SmallSite();

class SiteScenes {
 public:
  SiteScenes(uint64_t seed, WanOptions wan);
  ~SiteScenes();
  SiteScenes(const SiteScenes&) = delete;
  SiteScenes& operator=(const SiteScenes&) = delete;

  SimScheduler& scheduler() { return scheduler_; }
  SimLinks& links() { return links_; }
  // Installs `tap`, which must outlive the scenes.
  void Tap(SiteTap* tap);

  // Starts a cluster that is not a site yet, and returns its number. Its certificate carries `name`.
  int Found(std::string name, SceneOptions options = SmallSite());
  int size() const { return static_cast<int>(scenes_.size()); }
  Scene& at(int site) { return *scenes_[static_cast<size_t>(site)]; }
  const std::string& NameOf(int site) const { return names_[static_cast<size_t>(site)]; }

  void Run(Duration time) { scheduler_.RunFor(time); }
  // Polls `done` ten times a second, and returns false if `limit` passes first. `done` may itself advance time.
  bool Until(const std::function<bool()>& done, Duration limit);
  // Returns the wall time according to a correct clock.
  int64_t WallMs() const;
  // Sets the clocks of the site's current nodes forward.
  void AdvanceClocks(int site, std::chrono::milliseconds by);
  int64_t AheadMs(int site) const { return ahead_ms_[static_cast<size_t>(site)]; }

  // ---- Operator actions. Each asks one running member.
  absl::StatusOr<SiteReport> Order(int site, SiteOrder order);
  absl::Status Init(int site);
  absl::Status Add(int site, int sponsor);
  absl::Status CreateLocal(int site, const BucketOrder& bucket);
  absl::Status CreateShared(int site, const BucketOrder& bucket, std::optional<ShareWriters> writers = {});
  // Returns the status of `other` as `site` reports it. The name is empty if `site` reports none.
  SiteStatus StatusOf(int other, int site);

  // Runs a command at the site's first running member.
  RespValue Command(int site, const std::string& bucket, CommandWords words);

  // ---- Inspection.
  // Returns a node of `site` that runs and is not paused, or null.
  SimNode* AnyRunning(int site);
  // Returns the newest cluster state that any running member of `site` has, or null if no member runs.
  RingPtr RingOf(int site);
  // Returns whether each running member has the shared bucket and serves it.
  bool Serves(int site, const std::string& bucket);
  // Maps each record that any node has written in a shared bucket to its largest size in bytes.
  const std::map<SharedName, size_t>& written() const { return written_; }
  // Returns each owner's copy of the record. All owners must be running.
  std::vector<Object> CopiesOf(int site, const SharedName& name);

 private:
  class Extras;

  SimNode* NodeAt(SitePlace place);
  std::vector<std::string> AddressesOf(int site);

  const uint64_t seed_;
  SimScheduler scheduler_;
  SimLinks links_;
  SiteTap no_tap_;
  SiteTap* tap_ = &no_tap_;
  std::vector<std::string> names_;
  std::vector<int64_t> ahead_ms_;
  std::map<SharedName, size_t> written_;
  std::vector<std::unique_ptr<Extras>> extras_;
  std::vector<std::unique_ptr<Scene>> scenes_;
  uint64_t orders_ = 0;
};

}  // namespace henge::sim
