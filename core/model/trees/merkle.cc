#include "core/model/trees/merkle.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"

namespace henge {
namespace {

constexpr uint64_t kTreeSeed = 0x74726565'00000000;  // "tree", then the bucket id

constexpr char kUpgrade[] = "run versions that fit together; until then reads repair what they meet";
constexpr char kCheckAddresses[] = "check the addresses of the members";
constexpr char kCatchUp[] = "the nodes have different cluster states, and compare again once these are equal";

template <class Value>
absl::Status Mismatch(const char* what, const Value& ours, const Value& theirs, const char* advice) {
  return absl::FailedPreconditionError(absl::StrCat("the trees can't be compared: ", what, " is ", theirs,
                                                    " at the peer and ", ours, " here: ", advice));
}

std::string HexOf(uint64_t number) { return absl::StrCat(absl::Hex(number, absl::kZeroPad16)); }

}  // namespace

absl::Status CheckComparable(const TreeParameters& ours, const TreeParameters& theirs) {
  if (ours.hash_version != theirs.hash_version) {
    return Mismatch("the version of the record hash", ours.hash_version, theirs.hash_version, kUpgrade);
  }
  if (ours.leaves != theirs.leaves) return Mismatch("the number of leaves", ours.leaves, theirs.leaves, kUpgrade);
  if (ours.branches != theirs.branches) {
    return Mismatch("the number of branches", ours.branches, theirs.branches, kUpgrade);
  }
  if (ours.cluster != theirs.cluster) {
    return Mismatch("the cluster id", HexOf(ours.cluster.value()), HexOf(theirs.cluster.value()), kCheckAddresses);
  }
  if (ours.epoch != theirs.epoch) {
    return Mismatch("the layout epoch", HexOf(ours.epoch.value()), HexOf(theirs.epoch.value()), kCatchUp);
  }
  return absl::OkStatus();
}

// The hash of the key seeds the hash of the record, so a byte that moves from the key to the record changes the result.
uint64_t RecordHash(ClusterId cluster, BucketId bucket, std::string_view key, std::string_view canonical) {
  if (canonical.empty()) return 0;
  const uint64_t seed = (kTreeSeed | bucket.value()) ^ cluster.value();
  const uint64_t hash = Hash64(canonical, Hash64(key, seed));
  return hash != 0 ? hash : 1;  // 0 says "absent"
}

PartitionTree::PartitionTree(const std::array<uint64_t, kTreeLeaves>& leaves) : leaves_(leaves) {
  for (int branch = 0; branch < kTreeBranches; ++branch) {
    uint64_t hash = 0;
    for (int leaf = 0; leaf < kLeavesOfBranch; ++leaf) hash ^= leaves[branch * kLeavesOfBranch + leaf];
    root_ ^= branches_[branch] = hash;
  }
}

void PartitionTree::Apply(uint8_t segment, uint64_t delta) {
  leaves_[segment] ^= delta;
  branches_[segment / kLeavesOfBranch] ^= delta;
  root_ ^= delta;
}

std::vector<uint8_t> DifferingBranches(const PartitionTree& ours, std::span<const uint64_t, kTreeBranches> theirs) {
  std::vector<uint8_t> differing;
  for (int branch = 0; branch < kTreeBranches; ++branch) {
    if (ours.branches()[branch] != theirs[branch]) differing.push_back(static_cast<uint8_t>(branch));
  }
  return differing;
}

}  // namespace henge
