// Joins whole clusters as sites, shares buckets between them, and tells how far each site is (docs/guide/sites.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "henge/admin.h"

namespace henge {
inline namespace v0 {

// Each order may be repeated.
struct SitesOrder {
  // A cluster joins in four orders. Each gets the ticket of the view before.
  enum class Action : uint8_t {
    kLook,
    kInit,        // makes the cluster the first site: `site`, `addresses`
    kInvite,      // 1. at a site
    kApply,       // 2. at the new cluster: `site`, `ticket`. It changes nothing
    kAdd,         // 3. at the site that has invited: `site`, `addresses`, `ticket`
    kJoin,        // 4. at the new cluster: `site`, `ticket`
    kSetAddress,  // `site`, `addresses`
    kRemove,      // `site`, `force`. Without force it only begins: the site first ships what it has
    kPause,       // `site`
    kResume,      // `site`
    kVerify,      // compares all records with `site`, or with all sites. It has ended when no segment is marked
    kShare,       // `bucket`, `writers`. For a shared bucket it changes the writers
    kMoveHome,    // `bucket`, `site`, `force`. Without force it only begins: the old home first ships what it has
  };
  Action action = Action::kLook;
  std::string site = {};
  std::vector<std::string> addresses = {};  // host:port of the site's link ports; one is enough
  std::string ticket = {};
  bool force = false;
  std::string bucket = {};
  std::string writers = {};  // all or home; empty = home for a strict bucket, otherwise all
};

// The sites, as one of them sees them. Only the answer to kLook has `sites` and `buckets`. Times are Unix milliseconds;
// 0 = unknown.
struct SitesView {
  struct OfSite {
    std::string name;
    uint64_t id = 0;
    std::vector<std::string> addresses = {};
    std::string state = {};  // joining, member, leaving, behind or removed
    bool is_self = false;
    bool is_first = false;  // the oldest site, which leads the reaping of shared buckets

    // The rest is only of other sites that are not removed.
    bool paused = false;
    bool connected = false;       // some member has a working link to it
    std::string link_error = {};  // why the answering member has none, or why a shipment has failed lately
    bool same_map = false;        // it knows the same changes of sites and shared buckets as this site
    uint64_t silent_ms = 0;       // since its last answer, or since the start of the member
    uint64_t round_trip_us = 0;
    int64_t clock_offset_ms = 0;    // its clock is so far ahead
    int64_t recovery_point_ms = 0;  // this site has all writes that it had acknowledged by then, by its clock
    int64_t shipped_until_ms = 0;   // it has all writes that this site had acknowledged by then
    uint64_t lag_ms = 0;            // the age of the oldest change that it lacks
    // Sums over the members that have answered; the last four count from their starts.
    uint64_t journal_entries = 0;
    uint64_t marked_segments = 0;  // whose records must be compared with its own
    uint64_t shipped_records = 0;
    uint64_t shipped_bytes = 0;
    uint64_t walked_records = 0;  // that were compared
    uint64_t check_shipped = 0;   // records that a check found different
  };
  struct OfBucket {
    std::string name;
    std::string writers = {};  // all or home
    std::string home = {};
    std::string next_home = {};  // while the home moves
    bool loading = false;        // this site's copy is not complete, and answers LOADING
    uint64_t keys = 0;           // estimates; 0 if the members don't answer
    uint64_t dead_records = 0;   // deleted or expired, and not erased yet
  };

  std::string self = {};        // empty: the cluster is no site
  std::string removed_as = {};  // the name under which it was one
  int64_t now_ms = 0;
  std::vector<OfSite> sites = {};
  std::vector<OfBucket> buckets = {};
  uint64_t journal_bytes = 0;  // of the member with the largest one
  uint64_t journal_bytes_max = 0;
  std::string reaping_waits_for = {};  // a sentence without its end; empty: nothing at another site
  std::vector<std::string> silent_members = {};
  std::string ticket = {};        // for the next order of a join; opaque bytes
  std::string link_address = {};  // where the answering node's link port listens; empty: it has none
};

// All but kLook need the role of an administrator. Blocks, as all of henge/admin.h. UNIMPLEMENTED: the node runs an
// earlier version.
absl::StatusOr<SitesView> OrderSites(std::string_view endpoints, const SitesOrder& order, const AdminOptions& options);

}  // namespace v0
}  // namespace henge
