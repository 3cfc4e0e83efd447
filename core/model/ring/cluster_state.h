// The cluster state: the one versioned document that holds everything the nodes agree on.
//
// A value with a canonical encoding; its digest tells two documents of one version apart (P30).
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/release_level.h"
#include "core/model/ring/bucket.h"
#include "core/model/ring/partition_move.h"
#include "core/model/ring/preference_list.h"
#include "core/model/ring/site_map.h"

namespace henge {

enum class MemberStatus : uint8_t {
  kMember = 0,
  kJoining = 1,  // the others have yet to reach it, so nobody relies on it: it has no vote and no partitions (P31)
  kLeaving = 2,  // the next plan gives its partitions to others
  kRemoved = 3,  // owns nothing; it votes until all others have stored its removal (P32)
};

// For people: member, joining, leaving or removed.
const char* NameOfStatus(MemberStatus status);

struct Member {
  MemberId id;
  std::string name;
  std::string client_address;  // host:port
  std::string peer_address;    // host:port
  std::string zone;            // empty = the member is a zone of its own
  uint32_t weight = 100;       // relative share of the data
  StoreId store;               // only votes from it count (P31); none = not bound yet, as in version 1
  MemberStatus status = MemberStatus::kMember;
  bool votes = true;    // membership/model/agreement/votes.h
  bool is_new = false;  // it has joined, and no committed plan has given it its whole share yet

  bool operator==(const Member&) const = default;
  bool HasVote() const { return votes && status != MemberStatus::kJoining; }
  // Whether a plan may give it partitions.
  bool MayOwn() const { return status == MemberStatus::kMember; }
};

// How many of the last changes a state names.
inline constexpr size_t kStateChangesMax = 32;

// How many stores of lost members a state names.
inline constexpr size_t kLostStoresMax = 64;

// How many former cluster ids a state holds.
inline constexpr size_t kFormerClustersMax = 64;

struct ClusterState {
  ClusterId cluster;
  // The ids that this cluster had before each recovery (P32), the oldest first. A node that still has one of them was
  // given up, or has yet to take over the new id.
  std::vector<ClusterId> former;
  StateVersion version;
  uint32_t replicas = kReplicasDefault;   // N, or the greatest one while it changes. No list of owners is longer
  std::vector<Member> members;            // by id
  std::vector<Bucket> buckets;            // by id
  BucketId next_bucket_id = BucketId(1);  // above every id that a bucket ever had: ids are never used again (P34)
  std::vector<PreferenceList> owners;     // kPartitionCount of them
  std::vector<LayoutEpoch> epochs;        // kPartitionCount: the version of each list's last change
  PartitionMoves moves;                   // of the partitions that are not settled
  MemberId removed_max;  // the highest id of a member that the state no longer lists: ids are never used again
  // The stores of the members that were removed by force, the newest last. None of them comes in again: a late order to
  // join would otherwise list a machine that an operator has just removed.
  std::vector<StoreId> lost_stores;
  // A random number for each of the last changes, the newest last. It tells a proposer whether its own proposal was
  // decided, or an equal one of another member.
  std::vector<uint64_t> changes;
  // A member that owned partitions was removed by force, and no plan since has made all missing copies. Always false at
  // the first release level, whose format has no place for it.
  bool copies_lost = false;
  // The release by whose formats and features the cluster works. It only rises, and not before all members know the
  // next one (membership/model/upgrade/release_gate.h). Clients needn't know it.
  ReleaseLevel level = kLevelFirst;
  // Redis's notify-keyspace-events. A bucket takes them over when it becomes a database.
  uint32_t key_events = 0;
  std::vector<BucketSwap> swaps = {};  // at most one for each bucket
  SiteState sites = {};                // clients needn't know it
  bool splits_paused = false;          // by an operator: no tablet begins to split
  // The N that an operator has asked for, and that the next plan gives all partitions. 0 if it is `replicas`.
  uint32_t replicas_wanted = 0;
  // The N of each partition's owners, while N changes or after a change was aborted. Empty if all have `replicas`.
  // core/model/ring/replica_count.h keeps these fields in their canonical form.
  std::vector<uint8_t> partition_replicas = {};

  bool operator==(const ClusterState&) const = default;

  uint32_t WantedReplicas() const { return replicas_wanted != 0 ? replicas_wanted : replicas; }
  // The N for which the partition's owners were chosen. The list is shorter if members lack, or were lost.
  uint32_t ReplicasOf(PartitionId partition) const {
    return partition.value() < partition_replicas.size() ? partition_replicas[partition.value()] : replicas;
  }

  const Member* FindMember(MemberId id) const;
  Member* FindMember(MemberId id);
  const Member* FindMemberByName(std::string_view name) const;
  const Member* FindMemberByStore(StoreId store) const;
  bool IsLost(StoreId store) const;
  std::vector<MemberId> MemberIds() const;
  // The members that decide the next version.
  std::vector<MemberId> Voters() const;
  // An id that no member has ever had.
  MemberId NextMemberId() const;
  // A name for it that no member has: "n4" for the fourth one, if that is free.
  std::string NextMemberName() const;
  // For people: the member's name, or "member 7" for an unknown one.
  std::string NameOf(MemberId id) const;
  // "n1, n2, member 7".
  std::string NamesOf(std::span<const MemberId> ids) const;
  const Bucket* FindBucket(std::string_view name) const;
  // Also finds the copy of a swap.
  const Bucket* FindBucket(BucketId id) const;
  const Bucket* FindBucket(ShareId share) const;
  // The shared bucket that the records with this id belong to; null if they are local.
  const Bucket* FindShared(BucketId id) const {
    const Bucket* const bucket = sites.is_site() ? FindBucket(ListedBucketOf(id)) : nullptr;
    return bucket != nullptr && bucket->shared() ? bucket : nullptr;
  }
  // The swap of which this bucket is the source or the copy; null if there is none.
  const BucketSwap* FindSwap(BucketId id) const;
  // Whether there may be records with this id.
  bool HasRecordsOf(BucketId id) const {
    const Bucket* const bucket = FindBucket(ListedBucketOf(id));
    if (bucket != nullptr) return bucket->typed || !IsPageBucket(id);
    return id == kPromiseBucket && level >= kLevelOfTerms;
  }
  // Whether the bucket with this id was dropped. An unknown id that wasn't may belong to a later version of the state.
  bool IsDropped(BucketId id) const {
    return ListedBucketOf(id) < next_bucket_id && FindBucket(ListedBucketOf(id)) == nullptr;
  }
  // The same for the bucket's records in one partition, which may be that of a former tablet (T58).
  bool IsDropped(BucketId id, PartitionId partition) const;
  // Whether a swap or a split may copy such records, or has made them as copies. They are not reaped then (T48).
  bool IsCopied(BucketId id, PartitionId partition) const;
  // The one that is under way, in all buckets that take part; null if there is none.
  const TabletSplit* FindSplit() const;
  // The id of version 1, which no recovery changes. The stores of the members belong to it.
  ClusterId origin() const { return former.empty() ? cluster : former.front(); }
  bool HasFormer(ClusterId id) const;

  std::string Encode() const;
  static absl::StatusOr<ClusterState> Decode(std::string_view bytes);
  uint64_t Digest() const;
};

struct InitialMember {
  std::string name;
  std::string client_address;
  std::string peer_address;
  std::string zone;
  uint32_t weight = 100;
};

// Whether `name` has only letters, digits, '-', '_' and '.', and at least one of them.
bool IsMemberName(std::string_view name);
// INVALID_ARGUMENT for a member without a name, a weight out of range, and texts that are too long.
absl::Status CheckMember(const InitialMember& member);

// Makes version 1. Every node that gets the same arguments makes the same state, without any message (P30). Members are
// numbered in the order of their names; the one bucket is "default". INVALID_ARGUMENT for no member, a duplicate name
// or address, a weight of 0, replicas out of 1..kReplicasMax.
absl::StatusOr<ClusterState> MakeInitialState(std::string_view token, uint32_t replicas,
                                              std::vector<InitialMember> members);

}  // namespace henge
