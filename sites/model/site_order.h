// The orders that an operator gives a cluster about its sites, and the cluster's reports (docs/guide/sites.md). All are
// plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// Selects which sites accept the writes of a shared bucket.
enum class ShareWriters : uint8_t { kAll, kHome };

struct SiteOrder {
  // Each action's comment names the fields that it uses. A cluster joins in four numbered steps. Each step takes the
  // ticket from the report of the previous step, and may be repeated.
  enum class Action : uint8_t {
    kLook,
    kInit,        // Uses `site` and `addresses`.
    kInvite,      // Step 1, at an existing site.
    kApply,       // Step 2, at the new cluster. Uses `site` and `ticket`, and changes nothing.
    kAdd,         // Step 3, at the existing site. Uses `site`, `addresses` and `ticket`.
    kJoin,        // Step 4, at the new cluster. Uses `site` and `ticket`.
    kSetAddress,  // Uses `site` and `addresses`.
    kRemove,      // Uses `site` and `force`. Without force, the site first ships its remaining writes.
    kPause,       // Uses `site`.
    kResume,      // Uses `site`.
    // Starts to compare all records with `site`, or with all sites. It is done when no marked segments are left.
    kVerify,
    kShare,  // Uses `bucket`, `writers` and perhaps `create`. If the bucket is shared already, only its writers change.
    kMoveHome,  // Uses `bucket`, `site` and `force`. Without force, the old home first ships its remaining writes.
    kRenumber,  // Runs `create` to give the shared `bucket` a Redis number, which must be free at all sites.
  };
  Action action = Action::kLook;
  std::string site = {};
  std::vector<std::string> addresses = {};  // The site's link ports, each as HOST:PORT. One is enough.
  std::string ticket = {};
  bool force = false;
  std::string bucket = {};
  std::optional<ShareWriters> writers = {};  // Defaults to kHome for a strict bucket, and otherwise to kAll.
  // If set, creates the bucket in the same change that shares it.
  std::function<absl::StatusOr<ClusterState>(const ClusterState&)> create = {};
  // With kVerify, the other sites compare their records with this site's too. With kLook, `site` or all sites are asked
  // how far they are with that.
  bool both_ways = false;
};

// Another site's comparison of its records with this site's. The counts are as in SiteStatus.
struct ReverseCheckStatus {
  std::string error = {};  // Why the counts are unknown or incomplete. Empty if they are whole.
  uint64_t marked_segments = 0;
  uint64_t walked_records = 0;
  uint64_t check_shipped = 0;
};

// The status of one site, as the answering site sees it. Times are Unix milliseconds, and 0 means unknown.
struct SiteStatus {
  std::string name;
  uint64_t id = 0;
  std::vector<std::string> addresses = {};
  std::string state = {};  // One of "joining", "member", "leaving", "behind" and "removed".
  bool is_self = false;
  bool is_first = false;

  // The remaining fields are set only for other sites that are not removed.
  bool paused = false;
  bool connected = false;       // True if some member has a working link to the site.
  std::string link_error = {};  // Why the answering member has no link, or why a recent shipment failed.
  bool same_map = false;        // True if the site has the same map of sites and shared buckets as this site.
  uint64_t silent_ms = 0;       // The time since the site's last answer, or since the member's start.
  uint64_t round_trip_us = 0;
  int64_t clock_offset_ms = 0;  // How far the site's clock is ahead.
  // This site has all writes that the other site had acknowledged by this time on its own clock.
  int64_t recovery_point_ms = 0;
  int64_t shipped_until_ms = 0;  // The other site has all writes that this site had acknowledged by this time.
  uint64_t lag_ms = 0;           // The age of the oldest change that has yet to be shipped to the site.
  // The fields below are sums over the members that have answered. The last four are counters that begin at 0 when a
  // member starts.
  uint64_t journal_entries = 0;
  uint64_t marked_segments = 0;
  uint64_t shipped_records = 0;
  uint64_t shipped_bytes = 0;
  uint64_t walked_records = 0;
  uint64_t check_shipped = 0;  // The number of records that a full comparison with the site found to differ.
  std::optional<ReverseCheckStatus> reverse = {};  // Set only with SiteOrder::both_ways, if all sites know that call.
};

struct SharedBucketStatus {
  std::string name;
  ShareWriters writers = ShareWriters::kAll;
  std::string home = {};
  std::string next_home = {};  // The site that is becoming the bucket's home. Empty unless a handover is in progress.
  bool loading = false;        // True while this site's copy is incomplete, and answers LOADING.
  uint64_t keys = 0;           // An estimate, like `dead_records`. Both are 0 if the members don't answer.
  uint64_t dead_records = 0;   // The records that are deleted or expired, and not erased yet.
};

// The answer to any order. Only the answer to kLook lists the sites and the buckets.
struct SiteReport {
  std::string self = {};        // This site's name. Empty if the cluster is not a site.
  std::string removed_as = {};  // The name that the cluster had as a site, if it was removed.
  int64_t now_ms = 0;
  std::vector<SiteStatus> sites = {};
  std::vector<SharedBucketStatus> buckets = {};
  uint64_t journal_bytes = 0;  // The size of the largest journal of any member.
  uint64_t journal_bytes_max = 0;
  // What the collection of tombstones in shared buckets waits for, as a sentence without a final period. Empty if it
  // waits for no other site.
  std::string reaping_waits_for = {};
  std::vector<std::string> silent_members = {};
  std::string ticket = {};
};

}  // namespace henge
