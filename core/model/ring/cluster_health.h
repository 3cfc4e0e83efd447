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

// Members that fail to reach the same others, and what a client can do through them.
struct ClusterSide {
  std::vector<std::string> members;
  std::vector<std::string> unreached;       // although these answer too
  bool serving = false;                     // otherwise the members wait for a quorum, and tell clients to stay away
  int unreadable = 0;                       // as in ClusterHealth
  int unwritable = 0;                       // likewise
  std::vector<std::string> without_quorum;  // likewise

  bool whole() const { return unreadable == 0 && unwritable == 0 && without_quorum.empty(); }
};

struct ClusterHealth {
  int members = 0;
  int answering = 0;                        // members that answered
  int serving = 0;                          // of these, the ones that serve clients
  int unreadable = 0;                       // partitions whose keys of the default bucket can't be read
  int unwritable = 0;                       // partitions whose keys of the default bucket can't be written
  int may_fail = 0;                         // members that may fail, whichever they are, before a key can't be served
  std::vector<std::string> without_quorum;  // further buckets with keys that can't be read or written
  bool data_lost = false;                   // a member reports that
  std::vector<ClusterSide> sides = {};      // none while all members that answer reach each other
  bool partitioned = false;                 // they form groups without any link between them

  // Whether each key can be read and written through some member.
  bool has_quorum() const { return unreadable == 0 && unwritable == 0 && without_quorum.empty(); }
  // Whether it can through each member that serves.
  bool whole() const;
};

// The abilities of a member that serves clients, or would if it reached enough others.
struct ServingMember {
  bool reads = true;                  // everywhere (P15)
  bool writes = true;                 // its disk has room for them
  bool strict_reads = true;           // no partition waits for an absent owner (P15)
  bool reports_loss = false;          // of partitions, which no operator has acknowledged yet
  std::set<MemberId> unreached = {};  // the members that are out of its reach
  bool waiting = false;               // it reaches too few others
};
// Whether a member reaches a peer, by its status. A connection over a link that drops all bytes stays open for a
// while, but a peer in reach refutes a suspicion at once (P60).
bool Reaches(bool connected, std::string_view liveness);
// Whether a disk of this class takes puts (P37). `disk` is the name of the class in the member's status.
bool TakesPuts(std::string_view disk);

// The margin is that of the member that reaches the fewest others, because clients may depend on any member.
ClusterHealth HealthOf(const Ring& ring, const std::map<MemberId, ServingMember>& serving, int answering);

// The buckets that lose a quorum with one member even if all others are well.
std::vector<std::string> BucketsWithoutMargin(const ClusterState& state);

// "bucket a", "buckets a, b, c and 2 more".
std::string BucketsText(const std::vector<std::string>& buckets);

// A few short sentences, without the last full stop.
std::string TextOf(const ClusterHealth& health);
// "n1, n2 can't reach n3. Through them, all keys can be read and written", for each side that misses a member.
std::vector<std::string> TextsOfSides(const ClusterHealth& health);

const PreferenceList& OwnersAfterMoves(const ClusterState& state, PartitionId partition);

// How many partitions have fewer copies than the present members can hold, even after the present moves. The next plan
// makes the missing copies.
int CountShortOfCopies(const ClusterState& state);

}  // namespace henge
