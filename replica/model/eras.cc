#include "replica/model/eras.h"

#include <algorithm>

namespace henge {

void PartitionEras::Raise(Era round) {
  era = std::max(era, round);
  if (round == known && generation != 0) joint_era = std::max(joint_era, JointEra{generation, round});
}

PartitionEras RaisedBy(const PartitionEras& ours, Era heard) {
  PartitionEras raised = ours;
  if (ours.proved && AgeOf(ours, heard) != Age::kAhead) raised.Raise(heard);
  return raised;
}

CatchUp CatchUpWith(const PartitionEras& ours, const PartitionEras& theirs) {
  CatchUp learned{.eras = ours};
  if (theirs.era > ours.known) {
    // This copy had no part in the proof of that round, so it has none in the rest. Its floor is raised at once. Older
    // content may be a late copy of what the round erases, and nothing here covers it any more.
    learned.eras = {.known = theirs.era, .proved = false, .era = theirs.era, .floor = theirs.era};
    learned.eras.joint_era = std::max(ours.joint_era, theirs.joint_era);
    learned.eras.joint_floor = std::max(ours.joint_floor, theirs.joint_floor);
    learned.discard = true;
    return learned;
  }
  // This copy took part in the proof of that floor, but its disk went back to the time between the two.
  learned.eras.Raise(theirs.floor);
  learned.eras.joint_era = std::max(learned.eras.joint_era, theirs.joint_floor);
  learned.eras.joint_floor = std::max(ours.joint_floor, theirs.joint_floor);
  learned.eras.floor = std::max(ours.floor, theirs.floor);
  return learned;
}

}  // namespace henge
