#include "tests/sim/checkers/replace_checker.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace henge::sim {
namespace {

bool WasAcked(const JudgedWrite& write) { return write.outcome == MutationOutcome::kApplied; }

bool MustReplace(const JudgedKey& key, const JudgedWrite& later, const JudgedWrite& earlier) {
  if (!WasAcked(later) || !WasAcked(earlier) || earlier.over > later.begun) return false;
  if (key.disk_lost) return false;
  if (later.saw.has_value()) {
    // The read may have shown an earlier version of the write, whose last one only its owners can tell of.
    const bool meets_last = !earlier.minted_twice || later.facts.primaries + earlier.facts.primaries > key.owners;
    return meets_last && std::ranges::count(*later.saw, absl::StrCat(earlier.id)) > 0;
  }
  if (!later.replaces_all) return later.deletes && later.follows == earlier.id;
  const uint32_t owners_seen = std::max<uint32_t>(later.facts.answered, later.deletes ? 1 : 0);
  return owners_seen + earlier.facts.primaries > key.owners;
}

bool MayReplace(const JudgedKey& key, const JudgedWrite& other, const JudgedWrite& write) {
  if (other.id == write.id || other.outcome == MutationOutcome::kNotApplied) return false;
  // Under last-writer-wins even an earlier write may win, because its timestamp may be greater.
  if (key.last_writer_wins) return !MustReplace(key, write, other);
  return other.replaces_all ? other.over > write.begun : other.follows == write.id;
}

std::string Story(const JudgedKey& key) {
  constexpr auto kMicrosecond = std::chrono::microseconds(1);
  std::string text = absl::StrCat("; it holds {", absl::StrJoin(key.values, ","), "}");
  for (const JudgedWrite& write : key.writes) {
    absl::StrAppend(&text, "\n    ", write.deletes ? "delete " : "put ", write.id, " from ",
                    write.begun.time_since_epoch() / kMicrosecond, " to ", write.over.time_since_epoch() / kMicrosecond,
                    " us, outcome ", static_cast<int>(write.outcome), ", by node ", write.facts.coordinator.value(),
                    ", saw ", write.facts.answered, " owners, is on ", write.facts.primaries,
                    write.minted_twice ? ", minted twice" : "",
                    write.saw.has_value() ? absl::StrCat(", if still {", absl::StrJoin(*write.saw, ","), "}") : "");
  }
  return text;
}

// Returns what is wrong with a strict read that shows the value of `write`, or null.
const char* FaultOfRead(const JudgedKey& key, const JudgedRead& read, const JudgedWrite& write) {
  if (write.outcome == MutationOutcome::kNotApplied) return "was reported as not applied, and is read";
  const auto has_replaced_it = [&](const JudgedWrite& later) {
    const bool meets_the_read = later.facts.primaries + key.owners / 2 + 1 > key.owners;
    return later.over < read.begun && meets_the_read && MustReplace(key, later, write);
  };
  return std::ranges::any_of(key.writes, has_replaced_it) ? "was replaced, and a strict read shows it" : nullptr;
}

}  // namespace

void CheckReplacingWrites(const JudgedKey& key, Violations* out) {
  for (const JudgedWrite& write : key.writes) {
    if (write.deletes) continue;
    const auto report = [&](const char* what) {
      out->push_back({"I53", absl::StrCat("value ", write.id, " of ", key.key, " ", what, Story(key))});
    };
    for (const JudgedRead& read : key.strict_reads) {
      if (std::ranges::count(read.values, absl::StrCat(write.id)) == 0) continue;
      if (const char* const fault = FaultOfRead(key, read, write)) report(fault);
    }
    const auto must = [&](const JudgedWrite& other) { return MustReplace(key, other, write); };
    const auto may = [&](const JudgedWrite& other) { return MayReplace(key, other, write); };
    if (std::ranges::count(key.values, absl::StrCat(write.id)) == 0) {
      if (WasAcked(write) && std::ranges::none_of(key.writes, may)) report("is lost");
    } else if (write.outcome == MutationOutcome::kNotApplied) {
      report("was reported as not applied");
    } else if (std::ranges::any_of(key.writes, must)) {
      report("was replaced, and is still there");
    }
  }
}

}  // namespace henge::sim
