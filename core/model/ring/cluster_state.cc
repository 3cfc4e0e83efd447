#include "core/model/ring/cluster_state.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash.h"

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

}  // namespace henge
