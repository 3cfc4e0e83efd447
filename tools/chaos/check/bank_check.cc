// Checks the histories of the bank workload (docs/reference/histories.md, "Banks"). A transfer increments a counter in
// both of its accounts. An audit, which reads all accounts, therefore shows how many transfers each pair of accounts
// has had, and whether a transfer reached only one of its accounts.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "absl/numeric/int128.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "tools/chaos/check/key_history.h"

namespace henge::chaos {
namespace {

struct BankAudit {
  absl::int128 sum = 0;
  std::array<std::array<int64_t, kBankAccountsMax>, kBankAccountsMax> counts = {};
};

std::optional<BankAudit> ParseAudit(const Operation& read) {
  if (read.values.size() > kBankAccountsMax) return std::nullopt;
  BankAudit audit;
  for (size_t account = 0; account < read.values.size(); ++account) {
    const std::vector<std::string> words = absl::StrSplit(read.values[account], ' ', absl::SkipEmpty());
    if (words.empty()) continue;
    int64_t balance = 0;
    if (words.size() != read.values.size() + 1 || !absl::SimpleAtoi(words[0], &balance)) return std::nullopt;
    audit.sum += balance;
    for (size_t other = 0; other < read.values.size(); ++other) {
      if (!absl::SimpleAtoi(words[other + 1], &audit.counts[account][other])) return std::nullopt;
    }
  }
  return audit;
}

// Records that the operation `by` saw `count` transfers between a pair of accounts. A transfer's count includes the
// transfer itself.
struct PairSighting {
  const Operation* by = nullptr;
  int64_t count = 0;
};

// What is known about one pair of accounts. Both lists are sorted by the start times of the operations.
struct PairHistory {
  std::vector<Micros> begun;  // The start times of the transfers that may have taken effect.
  std::vector<PairSighting> sightings;
};
using PairHistories = std::map<AccountPair, PairHistory>;

void CheckAudit(const Operation& read, PairHistories& pairs, Verdict& verdict) {
  Tally& sums = verdict.promises[Promise::kSums];
  sums.Checked();
  const std::optional<BankAudit> audit = ParseAudit(read);
  if (!audit.has_value()) {
    sums.Violated("an account has a value that no transfer writes", {&read});
    return;
  }
  if (audit->sum != 0) sums.Violated(absl::StrFormat("the balances add up to %d, not to 0", audit->sum), {&read});
  std::string torn;
  for (size_t one = 0; one < kBankAccountsMax; ++one) {
    for (size_t other = one + 1; other < kBankAccountsMax; ++other) {
      const int64_t here = audit->counts[one][other];
      const int64_t there = audit->counts[other][one];
      if (here != there) {
        torn =
            absl::StrFormat("account %d counts %d transfers with account %d, which counts %d", one, here, other, there);
      }
      const int64_t whole = std::min(here, there);
      if (whole != 0 || pairs.contains({one, other})) pairs[{one, other}].sightings.push_back({&read, whole});
    }
  }
  Tally& wholeness = verdict.promises[Promise::kWholeTransfers];
  wholeness.Checked();
  if (!torn.empty()) wholeness.Violated(torn, {&read});
}

void CheckPair(const AccountPair& accounts, const PairHistory& pair, Tally& tally) {
  const std::string between = absl::StrCat(" between the accounts ", accounts.first, " and ", accounts.second);
  std::vector<PairSighting> ended = pair.sightings;
  std::ranges::stable_sort(ended, {}, [](const PairSighting& one) { return one.by->end; });
  auto next = ended.begin();
  PairSighting highest;  // The highest count among the operations that ended before the current one began.
  absl::flat_hash_map<int64_t, const Operation*> transfers;
  for (const auto& [by, count] : pair.sightings) {
    for (; next != ended.end() && next->by->end < by->start; ++next) {
      if (next->count > highest.count) highest = *next;
    }
    tally.Checked();
    const bool is_transfer = by->verb == Verb::kTransfer;
    const int64_t begun = std::ranges::upper_bound(pair.begun, by->end) - pair.begun.begin();
    if (count < highest.count || (is_transfer && count == highest.count)) {
      tally.Violated(absl::StrCat("transfer ", highest.count, between, " is missing afterwards"), {highest.by, by});
    } else if (count > begun) {
      tally.Violated(absl::StrCat(count, " transfers", between, " count, but only ", begun, " may have run"), {by});
    } else if (is_transfer && !transfers.try_emplace(count, by).second) {
      tally.Violated(absl::StrCat("two transfers", between, " have the number ", count), {transfers[count], by});
    }
  }
}

}  // namespace

void CheckBank(const KeyHistory& key, Verdict& verdict) {
  PairHistories pairs;
  for (const Operation* operation : key.operations) {
    if (operation->reads() && operation->ok()) CheckAudit(*operation, pairs, verdict);
    const std::optional<AccountPair> accounts = AccountsOf(*operation);
    if (!accounts.has_value() || !operation->may_apply()) continue;
    PairHistory& pair = pairs[*accounts];
    pair.begun.push_back(operation->start);
    if (operation->ok()) pair.sightings.push_back({operation, operation->number.value_or(0)});
  }
  Tally& tally = verdict.promises[Promise::kTransfers];
  for (const auto& [accounts, pair] : pairs) CheckPair(accounts, pair, tally);
  if (!pairs.empty()) key.WasReadAtRest(tally);
}

}  // namespace henge::chaos
