// Joins clusters as sites, shares buckets between them, and reports how far each site lags (docs/guide/sites.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

// A request about sites. Every order is safe to repeat. The comment on each action lists the fields that it uses.
struct SitesOrder {
  // A cluster joins in four steps, from kInvite to kJoin. Each step passes on the opaque `ticket` of the previous
  // step's reply.
  enum class Action : uint8_t {
    kLook,
    kInit,        // makes the cluster the first site: `site`, `addresses`
    kInvite,      // step 1, at an existing site
    kApply,       // step 2, at the new cluster: `site`, `ticket`. It changes nothing
    kAdd,         // step 3, at the inviting site: `site`, `addresses`, `ticket`
    kJoin,        // step 4, at the new cluster: `site`, `ticket`
    kSetAddress,  // `site`, `addresses`
    // Uses `site` and `force`. Without force, the removal completes only after that site has sent its writes to the
    // others.
    kRemove,
    kPause,   // `site`
    kResume,  // `site`
    // Compares all records with `site`, or with all sites. The comparison is done when SitesView shows no
    // `marked_segments`.
    kVerify,
    kShare,  // Shares `bucket` with all sites, or changes its `writers` if it is shared already.
    // Makes `site` the home of `bucket`: the one site that serves its queues and streams. Without `force`, the move
    // completes only after the old home has sent its writes.
    kMoveHome,
  };
  Action action = Action::kLook;
  std::string site = {};
  std::vector<std::string> addresses = {};  // host:port of the site's link ports; one is enough
  std::string ticket = {};
  bool force = false;
  std::string bucket = {};
  std::string writers = {};  // "all" or "home". The default is "home" for a strict bucket, and otherwise "all".
  // Without this, kVerify finds only the records that other sites lack. With it, they compare their records with this
  // site's too, which needs cluster version 0.7 at all sites. kLook then asks `site`, or all sites, how far they are.
  bool both_ways = false;
};

// All sites, as one of them sees them. Only the reply to kLook fills in `sites` and `buckets`. Points in time are Unix
// milliseconds, or 0 if unknown.
struct SitesView {
  // Another site's comparison of its records with this site's. The counts are as in OfSite.
  struct ReverseCheck {
    std::string error = {};  // Why the counts are unknown or incomplete. Empty if they are whole.
    uint64_t marked_segments = 0;
    uint64_t walked_records = 0;
    uint64_t check_shipped = 0;
  };
  struct OfSite {
    std::string name;
    uint64_t id = 0;
    std::vector<std::string> addresses = {};
    std::string state = {};  // joining, member, leaving, behind or removed
    bool is_self = false;
    // True for the oldest site, which leads the garbage collection of tombstones in shared buckets.
    bool is_first = false;

    // The remaining fields are set only for other sites that have not been removed.
    bool paused = false;
    bool connected = false;       // True if some member has a working link to that site.
    std::string link_error = {};  // Why the answering member has no link, or why a recent shipment failed.
    bool same_map = false;        // True if both sites know the same changes of sites and shared buckets.
    uint64_t silent_ms = 0;       // The time since that site's last reply, or since the member started.
    uint64_t round_trip_us = 0;
    int64_t clock_offset_ms = 0;  // How far that site's clock is ahead.
    // This site has all writes that the other site had acknowledged by this time, on that site's clock.
    int64_t recovery_point_ms = 0;
    int64_t shipped_until_ms = 0;  // That site has all writes that this site had acknowledged by this time.
    uint64_t lag_ms = 0;           // The age of the oldest change that the other site lacks.
    // The counts below are sums over the members that answered. The last four count from each member's start.
    uint64_t journal_entries = 0;  // The changes that are queued for that site.
    // The segments (subdivisions of partitions) whose records have yet to be compared with that site's records.
    uint64_t marked_segments = 0;
    uint64_t shipped_records = 0;
    uint64_t shipped_bytes = 0;
    uint64_t walked_records = 0;  // The records that were compared with that site's.
    // The records that a verifying comparison found to differ at that site, even on a second look.
    uint64_t check_shipped = 0;
    // Set only with SitesOrder::both_ways, and once all sites have cluster version 0.7.
    std::optional<ReverseCheck> reverse = {};
  };
  struct OfBucket {
    std::string name;
    std::string writers = {};  // all or home
    std::string home = {};
    std::string next_home = {};  // The site that is becoming the bucket's home. Empty unless the home is moving.
    bool loading = false;        // True while this site's copy is incomplete. Its commands then get LOADING.
    uint64_t keys = 0;           // This count and the next are estimates, and 0 if the members don't answer.
    uint64_t dead_records = 0;   // The records that are deleted or expired, but not yet erased from disk.
  };

  std::string self = {};        // This site's name. Empty if the cluster is not a site.
  std::string removed_as = {};  // The cluster's former site name, if it was removed.
  int64_t now_ms = 0;
  std::vector<OfSite> sites = {};
  std::vector<OfBucket> buckets = {};
  // The size of the largest journal of any member. A journal queues the changes that other sites have yet to get.
  uint64_t journal_bytes = 0;
  uint64_t journal_bytes_max = 0;
  // What the garbage collection of tombstones waits for at another site, as a sentence without a period. Empty if it
  // waits for nothing.
  std::string reaping_waits_for = {};
  std::vector<std::string> silent_members = {};
  std::string ticket = {};        // Opaque bytes to pass to the next step of a join.
  std::string link_address = {};  // The address of the answering node's link port. Empty if it has none.
};

// Sends `order` and returns the resulting view. All actions but kLook need the admin role. The call blocks, like those
// of henge/admin.h. It returns UNIMPLEMENTED if the node runs an earlier release.
absl::StatusOr<SitesView> OrderSites(std::string_view endpoints, const SitesOrder& order, const AdminOptions& options);

}  // namespace v0
}  // namespace henge
