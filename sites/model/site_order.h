// What an operator asks of a cluster about its sites, and what the cluster answers (docs/guide/sites.md). Plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

// The sites that take a shared bucket's writes.
enum class ShareWriters : uint8_t { kAll, kHome };

struct SiteOrder {
  // A cluster joins in four orders. Each gets the ticket of the report before. All may be repeated.
  enum class Action : uint8_t {
    kLook,
    kInit,        // `site`, `addresses`
    kInvite,      // 1. at a site of the map
    kApply,       // 2. at the new cluster: `site`, `ticket`. It changes nothing
    kAdd,         // 3. at the site of the map: `site`, `addresses`, `ticket`
    kJoin,        // 4. at the new cluster: `site`, `ticket`
    kSetAddress,  // `site`, `addresses`
    kRemove,      // `site`, `force`. Without force it only begins: the site first ships what it has
    kPause,       // `site`
    kResume,      // `site`
    kVerify,      // `site`, or all: marks all records. The check has ended when the marks are gone
    kShare,       // `bucket`, `writers`, perhaps `create`. For a shared bucket it changes the writers
    kMoveHome,    // `bucket`, `site`, `force`. Without force it only begins: the old home first ships what it has
    kRenumber,    // `bucket`, `create`: a change that gives a shared bucket a Redis number, which all sites must have
                  // free
  };
  Action action = Action::kLook;
  std::string site = {};
  std::vector<std::string> addresses = {};  // host:port of the site's link ports; one is enough
  std::string ticket = {};
  bool force = false;
  std::string bucket = {};
  std::optional<ShareWriters> writers = {};  // none: kHome for a strict bucket, else kAll
  // Makes the bucket in the same change that shares it.
  std::function<absl::StatusOr<ClusterState>(const ClusterState&)> create = {};
};

// One site, as the answering one sees it. Times are Unix milliseconds; 0 = unknown.
struct SiteStatus {
  std::string name;
  uint64_t id = 0;
  std::vector<std::string> addresses = {};
  std::string state = {};  // joining, member, leaving, behind or removed
  bool is_self = false;
  bool is_first = false;

  // The rest is only of other sites that are not removed.
  bool paused = false;
  bool connected = false;       // some member has a working link to it
  std::string link_error = {};  // why the answering member has none, or why a shipment has failed lately
  bool same_map = false;        // it knows all changes of sites and shared buckets that this site knows, and no others
  uint64_t silent_ms = 0;       // since its last answer, or since the start of the member
  uint64_t round_trip_us = 0;
  int64_t clock_offset_ms = 0;    // its clock is so far ahead
  int64_t recovery_point_ms = 0;  // this site has all writes that it had acknowledged by then, by its clock
  int64_t shipped_until_ms = 0;   // it has all writes that this site had acknowledged by then
  uint64_t lag_ms = 0;            // the age of the oldest entry or mark for it
  // Sums over the members that have answered; the last four count from their starts.
  uint64_t journal_entries = 0;
  uint64_t marked_segments = 0;
  uint64_t shipped_records = 0;
  uint64_t shipped_bytes = 0;
  uint64_t walked_records = 0;
  uint64_t check_shipped = 0;  // records that a check found different
};

struct SharedBucketStatus {
  std::string name;
  ShareWriters writers = ShareWriters::kAll;
  std::string home = {};
  std::string next_home = {};  // while the home moves
  bool loading = false;        // this site's copy is not complete, and answers LOADING
  uint64_t keys = 0;           // estimates; 0 if the members don't answer
  uint64_t dead_records = 0;   // deleted or expired, and not erased yet
};

// All orders answer with one. Only that of kLook has the sites and the buckets.
struct SiteReport {
  std::string self = {};        // empty: the cluster is no site
  std::string removed_as = {};  // the name under which it was one
  int64_t now_ms = 0;
  std::vector<SiteStatus> sites = {};
  std::vector<SharedBucketStatus> buckets = {};
  uint64_t journal_bytes = 0;  // of the member with the largest one
  uint64_t journal_bytes_max = 0;
  std::string reaping_waits_for = {};  // a sentence without its end; empty: nothing at another site
  std::vector<std::string> silent_members = {};
  std::string ticket = {};
};

}  // namespace henge
