#include "core/model/ring/cluster_state.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "core/model/ring/assignment.h"

namespace henge {

namespace {

template <class Members>
auto FindById(Members& members, MemberId id) -> decltype(&*members.begin()) {
  auto it = std::lower_bound(members.begin(), members.end(), id, [](const Member& m, MemberId i) { return m.id < i; });
  return it != members.end() && it->id == id ? &*it : nullptr;
}

}  // namespace

const char* NameOfStatus(MemberStatus status) {
  switch (status) {
    case MemberStatus::kMember:
      return "member";
    case MemberStatus::kJoining:
      return "joining";
    case MemberStatus::kLeaving:
      return "leaving";
    case MemberStatus::kRemoved:
      return "removed";
  }
  return "unknown";
}

const Member* ClusterState::FindMember(MemberId id) const { return FindById(members, id); }
Member* ClusterState::FindMember(MemberId id) { return FindById(members, id); }

const Member* ClusterState::FindMemberByName(std::string_view name) const {
  auto it = std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.name == name; });
  return it == members.end() ? nullptr : &*it;
}

const Member* ClusterState::FindMemberByStore(StoreId store) const {
  auto it = std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.store == store; });
  return it == members.end() ? nullptr : &*it;
}

bool ClusterState::IsLost(StoreId store) const {
  return std::find(lost_stores.begin(), lost_stores.end(), store) != lost_stores.end();
}

std::vector<MemberId> ClusterState::MemberIds() const {
  std::vector<MemberId> ids;
  ids.reserve(members.size());
  for (const Member& member : members) ids.push_back(member.id);
  return ids;
}

std::vector<MemberId> ClusterState::Voters() const {
  std::vector<MemberId> ids;
  ids.reserve(members.size());
  for (const Member& member : members) {
    if (member.HasVote()) ids.push_back(member.id);
  }
  return ids;
}

MemberId ClusterState::NextMemberId() const {
  const MemberId last = members.empty() ? MemberId() : members.back().id;
  return MemberId(std::max(last, removed_max).value() + 1);
}

std::string ClusterState::NextMemberName() const {
  std::string name = absl::StrCat("n", NextMemberId().value());
  while (FindMemberByName(name) != nullptr) name += "a";
  return name;
}

std::string ClusterState::NameOf(MemberId id) const {
  const Member* member = FindMember(id);
  return member != nullptr ? member->name : absl::StrCat("member ", id.value());
}

std::string ClusterState::NamesOf(std::span<const MemberId> ids) const {
  return absl::StrJoin(ids, ", ", [this](std::string* out, MemberId id) { out->append(NameOf(id)); });
}

const Bucket* ClusterState::FindBucket(std::string_view name) const {
  auto it = std::find_if(buckets.begin(), buckets.end(), [&](const Bucket& b) { return b.name == name; });
  return it == buckets.end() ? nullptr : &*it;
}

const Bucket* ClusterState::FindBucket(BucketId id) const {
  auto it = std::lower_bound(buckets.begin(), buckets.end(), id, [](const Bucket& b, BucketId i) { return b.id < i; });
  if (it != buckets.end() && it->id == id) return &*it;
  const BucketSwap* const swap = FindSwap(id);
  return swap != nullptr && swap->copy.has_value() ? &*swap->copy : nullptr;
}

const Bucket* ClusterState::FindBucket(ShareId share) const {
  const auto found =
      std::find_if(buckets.begin(), buckets.end(), [share](const Bucket& b) { return b.share == share; });
  return found == buckets.end() || share == ShareId() ? nullptr : &*found;
}

const BucketSwap* ClusterState::FindSwap(BucketId id) const {
  for (const BucketSwap& swap : swaps) {
    if (swap.source == id || (swap.copy.has_value() && swap.copy->id == id)) return &swap;
  }
  return nullptr;
}

bool ClusterState::IsDropped(BucketId id, PartitionId partition) const {
  const Bucket* const bucket = FindBucket(ListedBucketOf(id));
  return bucket == nullptr ? ListedBucketOf(id) < next_bucket_id : bucket->tablets.IsFormer(partition);
}

bool ClusterState::IsCopied(BucketId id, PartitionId partition) const {
  const Bucket* const bucket = FindBucket(ListedBucketOf(id));
  if (bucket == nullptr) return false;
  const TabletSplit* const split = bucket->tablets.split();
  return FindSwap(bucket->id) != nullptr || (split != nullptr && split->Involves(partition));
}

const TabletSplit* ClusterState::FindSplit() const {
  for (const Bucket& bucket : buckets) {
    if (const TabletSplit* const split = bucket.tablets.split()) return split;
  }
  return nullptr;
}

bool ClusterState::HasFormer(ClusterId id) const { return std::find(former.begin(), former.end(), id) != former.end(); }

uint64_t ClusterState::Digest() const { return Hash64(Encode()); }

bool IsMemberName(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  });
}

namespace {

constexpr uint64_t kClusterIdSeed = 0x636c7573'74657200;

absl::Status CheckLength(const char* what, const std::string& text, size_t bytes_max) {
  if (text.size() <= bytes_max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the ", what, " of a member is ", text.size(), " bytes long, the limit is ", bytes_max));
}

// `members` are sorted by name.
absl::Status CheckMembers(uint32_t replicas, const std::vector<InitialMember>& members) {
  if (members.empty()) return absl::InvalidArgumentError("a cluster needs at least one member: list this node");
  if (members.size() > kMembersMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the cluster lists ", members.size(), " members, the limit is ", kMembersMax));
  }
  if (replicas < 1 || replicas > static_cast<uint32_t>(kReplicasMax)) {
    return absl::InvalidArgumentError(absl::StrCat("replicas is ", replicas, ": it must be 1 to ", kReplicasMax));
  }
  absl::flat_hash_set<std::string_view> addresses;
  for (size_t i = 0; i < members.size(); ++i) {
    const InitialMember& member = members[i];
    HENGE_RETURN_IF_ERROR(CheckMember(member));
    if (i > 0 && members[i - 1].name == member.name) {
      return absl::InvalidArgumentError(
          absl::StrCat("two members are named ", member.name, ": give each one a name of its own"));
    }
    for (const std::string& address : {member.client_address, member.peer_address}) {
      if (address.empty()) continue;  // not reachable in that way, as in a simulation
      if (addresses.contains(address)) {
        return absl::InvalidArgumentError(
            absl::StrCat("the address ", address, " is given twice: each listener needs one of its own"));
      }
    }
    if (!member.client_address.empty()) addresses.insert(member.client_address);
    if (!member.peer_address.empty()) addresses.insert(member.peer_address);
    if (!member.client_address.empty() && member.client_address == member.peer_address) {
      return absl::InvalidArgumentError(absl::StrCat("member ", member.name, " has ", member.client_address,
                                                     " as client and as peer address: use two ports"));
    }
  }
  return absl::OkStatus();
}

// A hash of the token and of all that the members agree on; never zero, which means "none".
ClusterId MakeClusterId(std::string_view token, const ClusterState& state) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.String(token);
  out.Raw(state.Encode());
  return ClusterId(std::max<uint64_t>(Hash64(bytes, kClusterIdSeed), 1));
}

}  // namespace

absl::Status CheckMember(const InitialMember& member) {
  if (member.name.empty()) return absl::InvalidArgumentError("a member has no name: give each one a name of its own");
  if (member.weight == 0 || member.weight > kWeightMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("member ", member.name, " has weight ", member.weight, ": it must be 1 to ", kWeightMax));
  }
  for (const absl::Status& status : {CheckLength("name", member.name, kMemberNameBytesMax),
                                     CheckLength("client address", member.client_address, kAddressBytesMax),
                                     CheckLength("peer address", member.peer_address, kAddressBytesMax),
                                     CheckLength("zone", member.zone, kZoneBytesMax)}) {
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::StatusOr<ClusterState> MakeInitialState(std::string_view token, uint32_t replicas,
                                              std::vector<InitialMember> members) {
  std::sort(members.begin(), members.end(),
            [](const InitialMember& a, const InitialMember& b) { return a.name < b.name; });
  HENGE_RETURN_IF_ERROR(CheckMembers(replicas, members));
  ClusterState state;
  state.version = StateVersion(1);
  state.replicas = replicas;
  for (InitialMember& member : members) {
    state.members.push_back({.id = MemberId(static_cast<uint32_t>(state.members.size() + 1)),
                             .name = std::move(member.name),
                             .client_address = std::move(member.client_address),
                             .peer_address = std::move(member.peer_address),
                             .zone = std::move(member.zone),
                             .weight = member.weight});
  }
  state.buckets.push_back({.id = BucketId(1), .name = "default"});
  state.next_bucket_id = BucketId(2);
  state.owners = SolveAssignment(state.members, replicas, {});
  state.epochs.assign(kPartitionCount, LayoutEpoch(1));
  state.cluster = MakeClusterId(token, state);
  return state;
}

}  // namespace henge
