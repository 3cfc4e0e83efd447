#include "tests/sim/checkers/lock_checker.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace henge::sim {

void CheckTenures(const std::string& lock, std::vector<LockTenure> tenures, bool timely, Violations* out) {
  std::ranges::stable_sort(tenures, {}, &LockTenure::token);
  for (auto later = tenures.begin(); later != tenures.end(); ++later) {
    for (auto earlier = tenures.begin(); earlier != later; ++earlier) {
      const bool overlap = timely && earlier->granted < earlier->trusted && later->granted < earlier->trusted;
      const char* const fault = earlier->token == later->token ? "the same token"
                                : later->granted < earlier->confirmed
                                    ? "a token that was confirmed after the next grant"
                                : overlap ? "a token whose TTL had not passed at the next grant"
                                          : nullptr;
      if (fault == nullptr) continue;
      out->push_back({"I28", absl::StrCat("client ", later->client, " got ", lock, " with token ", later->token,
                                          ", and client ", earlier->client, " with ", fault, ": ", earlier->token)});
      return;
    }
  }
}

}  // namespace henge::sim
