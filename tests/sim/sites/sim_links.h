// The network between the clusters of a simulated world, at the level of link messages.
//
// Owned by SiteScenes. Sites are numbered from 0, their nodes from 1.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/runtime/site_links.h"
#include "sites/model/link_message.h"
#include "tests/sim/cluster/sim_node.h"

namespace henge::sim {

struct SitePlace {
  int site = 0;
  int node = 1;

  auto operator<=>(const SitePlace&) const = default;
};

std::string LinkAddressOf(SitePlace place);

struct WanOptions {
  Duration delay = std::chrono::milliseconds(80);  // The delay in each direction.
  // The next three members are probabilities for each message.
  double loss = 0;
  double reorder = 0;    // A reordered message takes up to a second longer.
  double late_copy = 0;  // A request arrives a second time, up to `late_max` later.
  Duration late_max = std::chrono::seconds(12);
  // The bandwidth in each direction, shared by all nodes of two sites. 0 means no limit.
  uint64_t bytes_per_second = 0;
};

// A link call in flight.
struct LinkTrip {
  SitePlace from;
  SitePlace to;
  LinkMessage message;
  bool is_late = false;
};

// Observes each link call, and may change it.
class LinkTap {
 public:
  virtual ~LinkTap() = default;

  // Called as a call is sent. If it returns a value, the call is not delivered, and that value is its reply.
  virtual std::optional<std::string> OnSend(LinkTrip* /*trip*/) { return std::nullopt; }
  virtual void OnArrival(LinkTrip* /*trip*/) {}
  // Called as the reply reaches the caller.
  virtual void OnReply(const LinkTrip& /*trip*/, absl::StatusOr<std::string>* /*reply*/) {}
};

struct LinkFigures {
  uint64_t heartbeats = 0;
  uint64_t other_calls = 0;
  uint64_t shipped_records = 0;
  uint64_t offered_records = 0;
  uint64_t bytes = 0;
};

class SimLinks {
 public:
  struct Directory {
    std::function<SimNode*(SitePlace)> node;  // Returns the node at a place, or null.
    std::function<std::string(int)> name;     // Returns the name in a site's certificate.
  };

  SimLinks(SimScheduler& scheduler, SimRandom random, WanOptions options, Directory directory);
  ~SimLinks();
  SimLinks(const SimLinks&) = delete;
  SimLinks& operator=(const SimLinks&) = delete;

  SiteLinks& EndAt(SitePlace place);
  // Sends a request whose reply nobody awaits.
  void Inject(LinkTrip trip, Duration delay);

  // Cut() blocks one direction of a link, and Mend() undoes one Cut(). A direction that was cut twice needs two calls
  // of Mend().
  void Cut(int from, int to) { cuts_.insert({from, to}); }
  void Mend(int from, int to) { cuts_.extract({from, to}); }
  void CutBoth(int a, int b) { Cut(a, b), Cut(b, a); }
  // Stall() drops the calls that carry records in one direction, but lets small calls such as heartbeats pass.
  void Stall(int from, int to) { stalls_.insert({from, to}); }
  void Unstall(int from, int to) { stalls_.extract({from, to}); }
  bool IsCut(int from, int to) const { return cuts_.contains({from, to}); }
  // Ends all faults. Only the delay and the bandwidth limit remain.
  void Heal();

  void Narrow(uint64_t bytes_per_second) { options_.bytes_per_second = bytes_per_second; }
  void Tap(LinkTap* tap) { tap_ = tap; }
  const LinkFigures& figures() const { return figures_; }

 private:
  class End;
  struct Caller;
  using TripPtr = std::shared_ptr<LinkTrip>;

  void Send(SitePlace from, const LinkTarget& to, const std::string& request, const std::weak_ptr<Caller>& caller);
  void Arrive(const TripPtr& trip, const std::weak_ptr<Caller>& caller);
  void Return(const TripPtr& trip, absl::StatusOr<std::string> answer, const std::weak_ptr<Caller>& caller);
  bool Passes(int from, int to) { return !IsCut(from, to) && !random_.Chance(options_.loss); }
  Duration DrawDelay();
  // Queues `bytes` on the link, behind all earlier bytes. Returns the time until the last new byte has been sent.
  Duration Occupy(int from, int to, size_t bytes);
  void Count(const LinkMessage& message, size_t bytes);

  SimScheduler& scheduler_;
  SimRandom random_;
  WanOptions options_;
  const Directory directory_;
  std::map<SitePlace, std::unique_ptr<End>> ends_;
  std::multiset<std::pair<int, int>> cuts_;
  std::multiset<std::pair<int, int>> stalls_;
  std::map<std::pair<int, int>, SimTime> busy_until_;
  LinkTap no_tap_;
  LinkTap* tap_ = &no_tap_;
  LinkFigures figures_;
};

}  // namespace henge::sim
