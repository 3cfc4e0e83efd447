// Checks the histories of the workload of orders (docs/reference/histories.md, "Shops"). A transaction increments its
// client's counter, and only a client's last transaction may have an unknown outcome. So the counters of a page tell
// exactly which transactions it has, and therefore which orders it must show.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "tools/chaos/check/key_history.h"

namespace henge::chaos {
namespace {

// Maps each client to its transactions that may have taken effect, in their order.
using ShopTransactions = std::map<int64_t, Operations>;

struct ShopPage {
  const Operation* read = nullptr;
  std::map<int64_t, size_t> counts;  // by client
  size_t total = 0;                  // of the counts
  std::vector<std::string> orders;   // The values, sorted.
  std::vector<std::string> index;    // likewise

  size_t CountOf(int64_t client) const { return counts.contains(client) ? counts.at(client) : 0; }
};

std::optional<ShopPage> ParseShopPage(const Operation& read) {
  ShopPage page{.read = &read};
  for (const std::string& item : read.values) {
    const size_t equals = item.find('=');
    if (equals == std::string::npos) return std::nullopt;
    std::string value = item.substr(equals + 1);
    if (item.starts_with("order:")) {
      page.orders.push_back(std::move(value));
    } else if (item.starts_with("index:")) {
      page.index.push_back(std::move(value));
    } else {
      constexpr std::string_view kCounter = "count:";
      int64_t client = 0;
      uint32_t count = 0;
      if (!item.starts_with(kCounter) ||
          !absl::SimpleAtoi(item.substr(kCounter.size(), equals - kCounter.size()), &client) ||
          !absl::SimpleAtoi(value, &count) || !page.counts.try_emplace(client, count).second) {
        return std::nullopt;
      }
      page.total += count;
    }
  }
  std::ranges::sort(page.orders);
  std::ranges::sort(page.index);
  return page;
}

class ShopCheck {
 public:
  ShopCheck(const KeyHistory& key, Verdict& verdict)
      : key_(key),
        whole_(verdict.promises[Promise::kWholePages]),
        fresh_(verdict.promises[Promise::kFreshPages]),
        once_(verdict.promises[Promise::kTransactions]) {}

  void Run() {
    for (const Operation* one : key_.operations) {
      if (!one->reads() && one->may_apply()) AddTransaction(*one);
    }
    std::vector<ShopPage> pages = PossiblePages();
    std::ranges::stable_sort(pages, {}, [](const ShopPage& page) { return std::pair(page.total, page.read->end); });
    const ShopPage* before = nullptr;
    const ShopPage* latest = nullptr;  // Of the pages so far, the one that began last.
    for (const ShopPage& page : pages) {
      CheckFreshness(page, latest);
      if (latest == nullptr || page.read->start > latest->read->start) latest = &page;
      whole_.Checked();
      if (!Advance(before, page)) continue;
      before = &page;
      CheckOrders(page);
    }
    if (!transactions_.empty()) key_.WasReadAtRest(fresh_);
  }

 private:
  void AddTransaction(const Operation& write) {
    Operations& earlier = transactions_[write.client];
    earlier.push_back(&write);
    if (!write.ok()) return;
    once_.Checked();
    if (write.number == std::ssize(earlier)) return;
    once_.Violated(absl::StrCat("transaction ", earlier.size(), " of client ", write.client, " has set its counter to ",
                                write.number.value_or(0)),
                   {earlier.size() > 1 ? earlier[earlier.size() - 2] : nullptr, &write});
  }

  // Returns the pages that show and count only transactions that may have run, and reports the others.
  std::vector<ShopPage> PossiblePages() {
    std::vector<ShopPage> pages;
    const Operation* declined = nullptr;
    for (const Operation* read : key_.operations) {
      if (read->reads() && read->ending == Ending::kDeclined) declined = read;
      if (!read->reads() || !read->ok()) continue;
      once_.Checked();
      std::optional<ShopPage> page = ParseShopPage(*read);
      if (!page.has_value()) {
        once_.Violated("a page has a key or a count that no transaction writes", {read});
      } else if (HasNoRefusedValue(*page) && HasPossibleCounts(*page)) {
        pages.push_back(*std::move(page));
      }
    }
    // Otherwise a server could pass by never promising a snapshot.
    if (declined != nullptr && std::ranges::all_of(pages, [](const ShopPage& page) { return page.read->is_final; })) {
      whole_.Undecided("no page before the final ones is a snapshot", *declined);
    }
    return pages;
  }

  bool HasNoRefusedValue(const ShopPage& page) {
    for (const std::vector<std::string>* values : {&page.orders, &page.index}) {
      for (const std::string& value : *values) {
        const Operation* write = Find(key_.writers, value);
        if (write != nullptr && write->may_apply()) continue;
        const char* const why = write == nullptr ? " was never written" : " shows, but its transaction was refused";
        once_.Violated(Quote(value) + why, {write, page.read});
        return false;
      }
    }
    return true;
  }

  bool HasPossibleCounts(const ShopPage& page) {
    const Operations none;
    for (const auto& [client, count] : page.counts) {
      const Operations& writes = transactions_.contains(client) ? transactions_.at(client) : none;
      const auto begun =
          static_cast<size_t>(std::ranges::upper_bound(writes, page.read->end, {}, &Operation::start) - writes.begin());
      if (count <= begun) continue;
      once_.Violated(
          absl::StrCat(count, " transactions of client ", client, " count, but only ", begun, " may have run"),
          {begun > 0 ? writes[begun - 1] : nullptr, page.read});
      return false;
    }
    return true;
  }

  // Checks that the page has each transaction that was acknowledged before the page, or before one of its transactions,
  // began. `latest` is a page that has no more transactions, so it must not have begun after one with more has ended.
  void CheckFreshness(const ShopPage& page, const ShopPage* latest) {
    fresh_.Checked();
    const Operation* newest = page.read;
    const Operation* missing = nullptr;  // Of the acknowledged transactions that the page lacks, the first to end.
    for (const auto& [client, writes] : transactions_) {
      const size_t count = page.CountOf(client);
      if (count > 0 && writes[count - 1]->start > newest->start) newest = writes[count - 1];
      const Operation* next = count < writes.size() ? writes[count] : nullptr;
      if (next != nullptr && next->ok() && (missing == nullptr || next->end < missing->end)) missing = next;
    }
    if (missing != nullptr && missing->end < page.read->start) {
      fresh_.Violated("a page lacks a transaction that was acknowledged before it began", {missing, page.read});
    } else if (missing != nullptr && missing->end < newest->start) {
      fresh_.Violated("a page has a transaction, but lacks one that was acknowledged before that one began",
                      {missing, newest, page.read});
    } else if (latest != nullptr && latest->total < page.total && page.read->end < latest->read->start) {
      fresh_.Violated("a page lacks a transaction that an earlier page has shown", {page.read, latest->read});
    }
  }

  // Applies the transactions that `page` has beyond those of `before`. Returns false if it lacks one of those.
  bool Advance(const ShopPage* before, const ShopPage& page) {
    const auto applied = [before](int64_t client) { return before == nullptr ? 0 : before->CountOf(client); };
    for (const auto& [client, writes] : transactions_) {
      if (page.CountOf(client) >= applied(client)) continue;
      whole_.Violated("each of two pages has a transaction that the other lacks", {before->read, page.read});
      return false;
    }
    for (const auto& [client, writes] : transactions_) {
      for (size_t i = applied(client); i < page.CountOf(client); ++i) {
        if (writes[i]->verb == Verb::kPut) Change(writes[i]->value, 1, writes[i]);
        for (const std::string& replaced : writes[i]->values) Change(replaced, -1, writes[i]);
      }
    }
    return true;
  }

  void Change(const std::string& value, int by, const Operation* write) {
    Stock& stock = stock_[value];
    stock.copies += by;
    if (by < 0 || stock.cause == nullptr) stock.cause = write;
    if (stock.copies == 0) stock_.erase(value);
  }

  void CheckOrders(const ShopPage& page) {
    for (const auto& [value, stock] : stock_) {
      const bool has_order = std::ranges::binary_search(page.orders, value);
      const bool has_entry = std::ranges::binary_search(page.index, value);
      if (stock.copies > 0 && has_order && has_entry) continue;
      const char* const why = stock.copies < 0 ? " is replaced by a transaction that can't have found it"
                              : has_order      ? " lacks its index entry"
                              : has_entry      ? " has an index entry, but no order"
                                               : " is missing, although its transaction counts";
      return whole_.Violated(Quote(value) + why, {stock.cause, page.read});
    }
    for (const std::vector<std::string>* values : {&page.orders, &page.index}) {
      for (size_t i = 0; i < values->size(); ++i) {
        const std::string& value = (*values)[i];
        const bool repeats = i > 0 && (*values)[i - 1] == value;
        if (stock_.contains(value) && !repeats) continue;
        const char* const why = repeats ? " comes twice" : " shows, although the counters say that it is not there";
        return whole_.Violated(
            absl::StrCat(values == &page.orders ? "the order " : "the index entry ", Quote(value), why),
            {Find(key_.writers, value), page.read});
      }
    }
  }

  // How often the applied transactions have written a value, less how often they have replaced it. These sums don't
  // depend on the order of the transactions, which the history doesn't tell.
  struct Stock {
    int copies = 0;
    const Operation* cause = nullptr;  // A transaction that has replaced the value, or else its writer.
  };

  const KeyHistory& key_;
  Tally& whole_;
  Tally& fresh_;
  Tally& once_;
  ShopTransactions transactions_;
  std::map<std::string, Stock> stock_;  // It has no entry with 0 copies.
};

}  // namespace

absl::Status CheckShopClients(const KeyHistory& key) {
  absl::flat_hash_map<int64_t, const Operation*> in_doubt;
  for (const Operation* write : key.operations) {
    if (write->model != Model::kShop || write->reads()) continue;
    if (const auto found = in_doubt.find(write->client); found != in_doubt.end()) {
      return absl::InvalidArgumentError(absl::StrCat("line ", write->line, ": client ", write->client,
                                                     " writes to this shop after the unknown ", "outcome of line ",
                                                     found->second->line, ". Let it go on with a new client number"));
    }
    if (write->ending == Ending::kUnknown) in_doubt[write->client] = write;
  }
  return absl::OkStatus();
}

void CheckShop(const KeyHistory& key, Verdict& verdict) { ShopCheck(key, verdict).Run(); }

}  // namespace henge::chaos
