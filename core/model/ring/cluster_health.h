// Whether a cluster can serve its keys, from what its members say of themselves. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/model/ring/ring.h"

namespace henge {

struct ClusterHealth {
  int members = 0;
  int answering = 0;                        // members that answered
  int serving = 0;                          // of these, the ones that serve clients
  int unreadable = 0;                       // partitions whose keys of the default bucket can't be read
  int unwritable = 0;                       // partitions whose keys of the default bucket can't be written
  int may_fail = 0;                         // members that may fail, whichever they are, before a key can't be served
  std::vector<std::string> without_quorum;  // further buckets with keys that can't be read or written
  bool data_lost = false;                   // a member reports that

  bool whole() const { return unreadable == 0 && unwritable == 0 && without_quorum.empty(); }
};

// The abilities of a member that serves clients.
struct ServingMember {
  bool reads = true;                  // everywhere (P15)
  bool writes = true;                 // its disk has room for them
  bool strict_reads = true;           // no partition waits for an absent owner (P15)
  bool reports_loss = false;          // of partitions, which no operator has acknowledged yet
  std::set<MemberId> unreached = {};  // the members to which it has no connection
};
// Whether a disk of this class takes puts (P37). `disk` is the name of the class in the member's status.
bool TakesPuts(std::string_view disk);

// A key can be served if some member reaches its quorum. The margin is that of the member that reaches the fewest
// others, because clients may depend on any member.
ClusterHealth HealthOf(const Ring& ring, const std::map<MemberId, ServingMember>& serving, int answering);

// The buckets that lose a quorum with one member even if all others are well.
std::vector<std::string> BucketsWithoutMargin(const ClusterState& state);

// "bucket a", "buckets a, b, c and 2 more".
std::string BucketsText(const std::vector<std::string>& buckets);

// One or two sentences, without a full stop.
std::string TextOf(const ClusterHealth& health);

const PreferenceList& OwnersAfterMoves(const ClusterState& state, PartitionId partition);

// How many partitions have fewer copies than the present members can hold, even after the present moves. The next plan
// makes the missing copies.
int CountShortOfCopies(const ClusterState& state);

}  // namespace henge
