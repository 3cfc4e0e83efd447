#include "tests/sim/orders/claim_checker.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge::sim {
namespace {

using ClaimWrite = ClaimedKey::Write;

bool HasWon(const ClaimWrite& write) { return write.outcome == MutationOutcome::kApplied; }
bool MayHaveWon(const ClaimWrite& write) { return write.outcome != MutationOutcome::kNotApplied; }
bool HasValueOf(const std::vector<std::string>& values, const ClaimWrite& claim) {
  return std::ranges::count(values, claim.values.front()) > 0;
}

// Returns whether a release may have removed the value of `claim` before `time`.
bool MayBeReleased(const ClaimedKey& key, const ClaimWrite& claim, SimTime time) {
  return std::ranges::any_of(key.releases, [&](const ClaimWrite& release) {
    // Under last-writer-wins a read shows only one of the values that its release removes.
    const bool covers = key.last_writer_wins ? release.over > claim.begun : HasValueOf(release.values, claim);
    return MayHaveWon(release) && release.begun < time && covers;
  });
}

bool IsSurelyReleased(const ClaimedKey& key, const ClaimWrite& claim, SimTime time) {
  // A retry on the side without a majority can't know of the release, and writes the value again.
  if (!key.is_strict && claim.attempts > 1 && !claim.leased) return false;
  // Nor can one that comes after the release was reaped.
  if (claim.attempts > 1 && claim.meets_reaping) return false;
  return std::ranges::any_of(key.releases, [&](const ClaimWrite& release) {
    return HasWon(release) && release.over < time && HasValueOf(release.values, claim);
  });
}

// Returns what is wrong with the refusal of `claim`, or null.
const char* FaultOfRefusal(const ClaimedKey& key, const ClaimWrite& claim) {
  // A node that forwards the first attempt may itself send it again, which leaves the outcome unknown.
  if (!claim.is_aborted || claim.attempts > 1 || MayHaveWon(claim)) return nullptr;
  const auto may_hold_key = [&](const ClaimWrite& other) {
    if (!MayHaveWon(other) || other.begun > claim.over) return false;
    // Without the lease, a node may have missed a release.
    return !(key.is_strict || claim.leased) || !IsSurelyReleased(key, other, claim.begun);
  };
  return std::ranges::any_of(key.claims, may_hold_key) ? nullptr : "was refused, though the key was absent";
}

// Returns what is wrong with the value of `claim`, or null.
const char* FaultOfValue(const ClaimedKey& key, const ClaimWrite& claim) {
  for (const ClaimedKey::Read& read : key.reads) {
    if (!HasValueOf(read.values, claim)) continue;
    if (!MayHaveWon(claim)) return "was reported as not applied, and is read";
    if (IsSurelyReleased(key, claim, read.begun)) return "was deleted, and is back";
  }
  if (!HasWon(claim)) return nullptr;
  for (const ClaimWrite& other : key.claims) {
    if (&other == &claim) break;
    if (!claim.leased || !other.leased || !HasWon(other)) continue;
    if (!MayBeReleased(key, claim, other.over) && !MayBeReleased(key, other, claim.over))
      return "has won beside another";
  }
  const std::vector<std::string>& last = key.reads.back().values;
  const bool stays = key.last_writer_wins ? !last.empty() : HasValueOf(last, claim);
  // A claim without the lease may have a lower stamp than an earlier release.
  if (stays || (key.last_writer_wins && !claim.leased)) return nullptr;
  return MayBeReleased(key, claim, SimTime::max()) ? nullptr : "is lost";
}

std::string StoryOfClaims(const ClaimedKey& key) {
  std::string text;
  const auto micros = [](SimTime time) { return time.time_since_epoch() / std::chrono::microseconds(1); };
  for (const std::vector<ClaimWrite>* writes : {&key.claims, &key.releases}) {
    for (const ClaimWrite& write : *writes) {
      absl::StrAppend(&text, "\n    ", writes == &key.claims ? "claim " : "release ", absl::StrJoin(write.values, ","),
                      " from ", micros(write.begun), " to ", write.over == SimTime::max() ? -1 : micros(write.over),
                      " us, outcome ", static_cast<int>(write.outcome), " after ", write.attempts, " attempts",
                      write.leased ? ", leased" : "");
    }
  }
  return text;
}

}  // namespace

void CheckClaims(const ClaimedKey& key, Violations* out) {
  for (const ClaimWrite& claim : key.claims) {
    for (const char* const fault : {FaultOfRefusal(key, claim), FaultOfValue(key, claim)}) {
      if (fault == nullptr) continue;
      out->push_back({"I60", absl::StrCat(claim.values.front(), " on the ", key.is_strict ? "strict" : "sloppy",
                                          " key ", key.key, " ", fault, StoryOfClaims(key))});
    }
  }
}

}  // namespace henge::sim
