// A workload of transfers between the accounts of a bank, and of audits that read all accounts. A hash tag keeps the
// accounts of a bank in one partition. docs/reference/histories.md, "Banks", describes the value of an account.
#include <array>
#include <chrono>
#include <vector>

#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

constexpr int64_t kAccountsOfBank = kBankAccountsMax;
constexpr uint64_t kTransferAmountMax = 100;
constexpr std::chrono::seconds kAccountShift{1};

// The script reads and then sets each account. Increments would add up in any order, and so hide a transfer that was
// applied out of order. ARGV holds both account numbers, the amount, and the number of accounts.
constexpr char kTransferScript[] = R"(
local accounts = {{}, {}}
for side, account in ipairs(accounts) do
  for word in string.gmatch(redis.call('GET', KEYS[side]) or '', '%S+') do table.insert(account, tonumber(word)) end
  for i = #account, tonumber(ARGV[4]) do table.insert(account, 0) end
end
for side, account in ipairs(accounts) do
  local other = ARGV[3 - side] + 2
  account[1] = account[1] + (side == 1 and -1 or 1) * ARGV[3]
  account[other] = account[other] + 1
  redis.call('SET', KEYS[side], table.concat(account, ' '))
end
return accounts[1][ARGV[2] + 2])";

std::string AccountKey(const std::string& bank, int64_t account) { return absl::StrCat("{", bank, "}:", account); }

class BankWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    if (session_.Below(5) == 0) {
      Read(AnyKey());
      return;
    }
    const std::array<int64_t, 3> busy = BusyAccounts();
    const uint64_t first = session_.Below(busy.size());
    const int64_t from = busy[first];
    const int64_t to = busy[(first + 1 + session_.Below(busy.size() - 1)) % busy.size()];
    Operation transfer = session_.Begin(Verb::kTransfer, AnyKey());
    transfer.values = {absl::StrCat(from), absl::StrCat(to)};
    const int64_t number =
        session_.Send(transfer, {"EVAL", kTransferScript, "2", AccountKey(transfer.key, from),
                                 AccountKey(transfer.key, to), transfer.values[0], transfer.values[1],
                                 absl::StrCat(1 + session_.Below(kTransferAmountMax)), absl::StrCat(kAccountsOfBank)});
    if (transfer.ok()) transfer.number = number;
    session_.Record(transfer);
  }

  bool Read(const std::string& key) override {
    std::vector<std::string> command = {"MGET"};
    for (int64_t account = 0; account < kAccountsOfBank; ++account) command.push_back(AccountKey(key, account));
    Operation audit = session_.Begin(Verb::kGet, key);
    session_.Send(audit, command);
    session_.Record(audit);
    return audit.ok();
  }

 private:
  // Returns the accounts that transfers currently use. Account 0 is always among them, and the others take turns. Some
  // accounts must stay idle at any request rate, to expose a transfer that the server wrongly applies late: such a
  // transfer shows as half applied only if just one of its two accounts was written meanwhile.
  std::array<int64_t, 3> BusyAccounts() const {
    const int64_t shift = session_.Now() / kAccountShift;
    return {0, 1 + shift % (kAccountsOfBank - 1), 1 + (shift + 1) % (kAccountsOfBank - 1)};
  }
};

}  // namespace

std::unique_ptr<Worker> MakeBankWorker(Session& session, int keys) {
  return std::make_unique<BankWorker>(session, "bank:", keys);
}

}  // namespace henge::chaos
