#include "tests/sim/workloads/bank_ledger.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "redis/lua/work_budget.h"

namespace henge::sim {
namespace {

// The script stores each account as two numbers: its count of changes and its balance. A missing account counts as "0
// 0".
constexpr char kTransferScript[] = R"(
  local accounts = redis.call('mget', KEYS[1], KEYS[2])
  for _ = 1, ARGV[2] do end
  for i, sign in ipairs({-1, 1}) do
    local changes, balance = string.match(accounts[i] or '0 0', '(%S+) (%S+)')
    accounts[i] = string.format('%d %d', changes + 1, balance + sign * ARGV[1])
    redis.call('set', KEYS[i], accounts[i])
  end
  return accounts)";

}  // namespace

std::string BankLedger::KeyOf(size_t account) const { return absl::StrCat(tag_, "account", account); }

void BankLedger::Expect(bool holds, const std::string& what) {
  if (!holds && is_promised_()) violations_->push_back({"I36", what});
}

BankLedger::Account BankLedger::Observe(size_t account, const std::string& text, const Changes& known) {
  const std::pair<std::string, std::string> words = absl::StrSplit(text.empty() ? "0 0" : text, ' ');
  const std::string shows = absl::StrCat(KeyOf(account), " is '", text, "'");
  Account shown;
  Expect(absl::SimpleAtoi(words.first, &shown.changes) && absl::SimpleAtoi(words.second, &shown.balance), shows);
  Expect(shown.changes >= known[account], absl::StrCat(shows, " after ", known[account], " changes"));
  Expect(shown.changes <= possible_[account], absl::StrCat(shows, " after ", possible_[account], " transfers"));
  const int64_t earlier = balances_.try_emplace({account, shown.changes}, shown.balance).first->second;
  Expect(earlier == shown.balance, absl::StrCat(shows, ", but the same change has left ", earlier));
  known_[account] = std::max(known_[account], shown.changes);
  return shown;
}

TypedStep BankLedger::Transfer(SimRandom& random, bool is_long) {
  const size_t from = random.Below(kAccounts);
  const std::array<size_t, 2> both = {from, (from + 1 + random.Below(kAccounts - 1)) % kAccounts};
  Changes least = known_;
  for (const size_t account : both) {
    ++possible_[account];
    ++least[account];
  }
  const std::string amount = absl::StrCat(1 + random.Below(1000));
  return {{.commands = {{"EVAL", kTransferScript, "2", KeyOf(both[0]), KeyOf(both[1]), amount,
                         absl::StrCat(is_long ? kShortStepsMax + 1000 : 0)}}},
          [this, both, least](const CommandEnd& end) {
            for (size_t i = 0; i < both.size(); ++i) {
              if (end.kind == CommandEnd::Kind::kRefused) --possible_[both[i]];
              if (end.kind != CommandEnd::Kind::kAnswered) continue;
              const Account after = Observe(both[i], end.value.elements.at(i).text, least);
              Expect(made_.emplace(both[i], after.changes).second,
                     absl::StrCat("two transfers have made change ", after.changes, " of ", KeyOf(both[i])));
            }
          }};
}

TypedStep BankLedger::Audit() {
  CommandRequest request{.transaction = true};
  for (size_t account = 0; account < kAccounts; ++account) request.commands.push_back({"GET", KeyOf(account)});
  return {request, [this, known = known_](const CommandEnd& end) {
            if (end.kind != CommandEnd::Kind::kAnswered) return;
            int64_t sum = 0;
            for (size_t account = 0; account < kAccounts; ++account) {
              sum += Observe(account, end.value.elements.at(account).text, known).balance;
            }
            Expect(sum == 0, absl::StrCat("the accounts of ", tag_, " sum up to ", sum));
          }};
}

}  // namespace henge::sim
