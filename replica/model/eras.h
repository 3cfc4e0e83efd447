// The eras of one partition, as one member knows them. They tell content from before a round of reaping from content
// after it (P21 to P24).
//
// A pure value. The member stores it durably, and before it answers anything that depends on it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <tuple>

#include "core/base/ids.h"

namespace henge {

// A joint round of all sites (S16). At each of them it is the local round with this number.
struct JointEra {
  uint32_t generation = 0;  // of the site map; sites of later generations took no part
  Era round;

  auto operator<=>(const JointEra&) const = default;
  static auto Fields(auto& m) { return std::tie(m.generation, m.round); }
};

struct PartitionEras {
  Era known;            // the newest round that this member has heard of
  bool proved = false;  // this member's copy took part in the proof of that round
  Era era;              // stamps what is read or minted here; at most `known`
  Era floor;            // content with an older stamp is refused; at most `era`

  uint32_t generation = 0;    // not 0: the round `known` is a joint one
  JointEra joint_era = {};    // stamps what is shipped from here, and what is written in shared buckets (S17, S23)
  JointEra joint_floor = {};  // shipments with an older stamp are refused

  bool operator==(const PartitionEras&) const = default;

  // Some member has raised its era to `round`, so all sites have ended the proof if that is a joint one.
  void Raise(Era round);
};

// These take the generation in which a site was added. What its members know from before that belongs to a former life.
inline JointEra ShipmentStamp(const PartitionEras& eras, uint32_t added) {
  return std::max(eras.joint_era, JointEra{added, Era()});
}
inline JointEra ShipmentFloor(const PartitionEras& eras, uint32_t added) {
  return eras.joint_floor.generation < added ? JointEra() : eras.joint_floor;
}

// The floor for the heads of shared buckets: no site of a map of this generation has a write from before it that this
// site lacks (S23).
inline Era SharedFloor(const PartitionEras& eras, uint32_t generation) {
  return eras.joint_floor.generation == generation ? eras.joint_floor.round : Era();
}

// How a member treats content, by its stamp.
enum class Age : uint8_t {
  kFresh,
  kStale,  // from before the floor: it may hold what was erased since
  kAhead,  // of a round that this member has not heard of: its own disk is new, or an old copy
};
inline Age AgeOf(const PartitionEras& eras, Era stamp) {
  if (stamp > eras.known) return Age::kAhead;
  return stamp < eras.floor ? Age::kStale : Age::kFresh;
}

// The eras of a member that hears content with the stamp `heard`. If it took part in the proof, it may stamp the same:
// all members have ended the proof by then. A round may be given up in the middle. Its members then have different
// stamps. A new member that learns its floor from one of them refuses the content of the others.
PartitionEras RaisedBy(const PartitionEras& ours, Era heard);

// The conclusion of a member from the eras of another one.
struct CatchUp {
  PartitionEras eras;    // this member's from now on
  bool discard = false;  // its copy missed a round, so it may hold what was erased: it must go before `eras` holds
};
// All members take part in each round before any content carries its stamp. So if others stamp content with a round
// that a member doesn't know, its disk is lost, or went back to an older state (P24).
CatchUp CatchUpWith(const PartitionEras& ours, const PartitionEras& theirs);

}  // namespace henge
