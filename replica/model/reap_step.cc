#include "replica/model/reap_step.h"
#include "core/base/check.h"

namespace henge {

std::optional<ReapPhase> PhaseAfter(ReapPhase phase) {
  if (phase >= ReapPhase::kForget) return std::nullopt;
  return static_cast<ReapPhase>(static_cast<uint8_t>(phase) + 1);
}

bool IsAsked(ReapPhase phase, bool owner) {
  if (phase == ReapPhase::kClose) return !owner;  // an owner keeps records, never hints
  return owner || phase < ReapPhase::kClose || phase == ReapPhase::kJointFloor;
}

bool MayLead(const PartitionEras& ours, const PartitionEras& theirs) { return AgeOf(ours, theirs.era) != Age::kAhead; }

ReapStep StepOf(const PartitionEras& eras, const ReapCall& call, const ReapFacts& facts) {
  const auto [phase, round, leader, generation] = call;
  ReapStep step{.eras = eras};
  if (!facts.settled || AgeOf(eras, leader) == Age::kAhead) {
    step.answer = facts.settled ? ReapAnswer::kBehind : ReapAnswer::kUnsettled;
    return step;
  }
  const bool in_proof = phase == ReapPhase::kProve ? round > eras.known : eras.proved && round == eras.known;
  // Each phase needs the one before it here, whatever the leader says.
  const bool in_order = phase <= ReapPhase::kRaise || (phase <= ReapPhase::kFloor ? eras.era : eras.floor) == round;
  const bool is_same_kind = phase == ReapPhase::kProve || generation == eras.generation;
  const bool may_erase =
      phase != ReapPhase::kErase || generation == 0 || eras.joint_floor == JointEra{generation, round};
  if (!in_proof || !in_order || !is_same_kind || !may_erase) {
    step.answer = ReapAnswer::kOtherRound;
    return step;
  }
  const bool needs_no_hints = phase == ReapPhase::kProve || phase == ReapPhase::kClose || phase == ReapPhase::kFloor;
  if (needs_no_hints && facts.hints) step.answer = ReapAnswer::kHints;
  if (phase == ReapPhase::kDrain && !facts.drained) step.answer = ReapAnswer::kDraining;
  if (phase == ReapPhase::kFlush && !facts.flushed) step.answer = ReapAnswer::kShipping;
  if (step.answer != ReapAnswer::kDone) return step;
  switch (phase) {
    case ReapPhase::kProve:
      step.eras.known = round;
      step.eras.proved = true;
      step.eras.generation = generation;
      break;
    case ReapPhase::kRaise:
      step.eras.Raise(round);
      break;
    case ReapPhase::kClose:
    case ReapPhase::kFloor:
      step.eras.floor = round;
      break;
    case ReapPhase::kJointFloor:
      if (generation != 0) step.eras.joint_floor = {generation, round};
      break;
    case ReapPhase::kFlush:
    case ReapPhase::kDrain:
    case ReapPhase::kErase:
    case ReapPhase::kForget:
      break;
  }
  HENGE_CHECK(step.eras.proved && step.eras.known == round);  // P20: each phase follows the proof of its round
  // P21, P22: a floor rises only to an era that has begun.
  HENGE_CHECK(step.eras.floor == eras.floor || step.eras.floor == step.eras.era);
  // P23: the floor comes before the erasure.
  HENGE_CHECK(phase != ReapPhase::kErase || step.eras.floor == round);
  return step;
}

}  // namespace henge
