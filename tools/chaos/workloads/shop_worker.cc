// A workload of orders with an index. A transaction creates, changes or deletes an order together with its index entry,
// and increments its client's counter. One page of a range reads all keys of a shop, which share a hash tag.
// docs/reference/histories.md, "Shops", describes the keys.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "henge/range.h"
#include "henge/transact.h"
#include "tools/chaos/workloads/worker.h"

namespace henge::chaos {
namespace {

// Orders and index entries reuse a few keys, so that deleted keys never make a page end early.
constexpr uint64_t kSharedOrders = 3;
constexpr char kOrderStates[] = "abc";
// A client leaves a shop for good after an unknown outcome there, so new shops open at this interval.
constexpr std::chrono::seconds kShopShift{10};

std::string TagOf(const std::string& shop) { return absl::StrCat("{", shop, "}:"); }

class ShopWorker final : public Worker {
 public:
  using Worker::Worker;

  void Step() override {
    const int64_t first = session_.Now() / kShopShift * keys_;
    const std::string shop = absl::StrCat(prefix_, first + session_.Below(keys_));
    if (visits_[shop].in_doubt) {
      Read(shop);
    } else if (session_.Below(2) == 0) {
      WriteOwnOrder(shop);
    } else {
      WriteSharedOrder(shop);
    }
  }

  bool Read(const std::string& key) override { return ReadPage(key).has_value(); }

 private:
  struct Order {
    std::string name;
    std::string value;  // Empty if the order is absent. The first letter is its state, by which the index sorts.
    bool is_shared = false;
    std::string context;
  };
  // What this client knows of one shop.
  struct Visit {
    std::string own_order;  // The value of the order that only this client writes.
    bool in_doubt = false;  // True after a transaction with an unknown outcome.
  };

  // These transactions have no condition, so nothing but the op id keeps a retry from counting twice.
  void WriteOwnOrder(const std::string& shop) {
    std::string& own = visits_[shop].own_order;
    const Operation write = Write(shop, {.name = absl::StrCat("c", session_.client()), .value = own});
    if (write.ok()) own = write.value;
  }

  // Clients compete for these orders, so the node has to refuse some of the transactions.
  void WriteSharedOrder(const std::string& shop) {
    const std::optional<std::vector<ScanItem>> page = ReadPage(shop);
    if (!page.has_value()) return;
    Order order{.name = absl::StrCat(session_.Below(kSharedOrders)), .is_shared = true};
    const auto found = std::ranges::find(*page, absl::StrCat(TagOf(shop), "order:", order.name), &ScanItem::key);
    if (found != page->end() && !found->values.empty()) {
      order.value = found->values.front();
      order.context = found->context;
    }
    Write(shop, order);
  }

  // Returns a value with another state than `old`, because a transaction can't both delete and put one index entry.
  std::string NextValue(const std::string& old) {
    std::string states = kOrderStates;
    if (!old.empty()) std::erase(states, old.front());
    return absl::StrCat(states.substr(session_.Below(states.size()), 1), "-", session_.UniqueValue());
  }

  // Returns the items that give `order` the new `value`, or delete it if that is empty. The counter comes first and the
  // condition last, so that a refusal shows whether the node has applied the items before it.
  std::vector<TransactItem> ItemsOf(const std::string& shop, const Order& order, const std::string& value) const {
    const std::string tag = TagOf(shop);
    const auto entry = [&](const std::string& of) {
      return absl::StrCat(tag, "index:", of.substr(0, 1), ":", order.name);
    };
    std::vector<TransactItem> items = {TransactItem::Increment(absl::StrCat(tag, "count:", session_.client()))};
    if (!order.value.empty()) items.push_back(TransactItem::Delete(entry(order.value)));
    if (!value.empty()) items.push_back(TransactItem::Put(entry(value), value));
    const std::string key = absl::StrCat(tag, "order:", order.name);
    TransactItem last = value.empty() ? TransactItem::Delete(key) : TransactItem::Put(key, value);
    items.push_back(!order.is_shared ? last : order.value.empty() ? last.IfAbsent() : last.IfUnchanged(order.context));
    return items;
  }

  Operation Write(const std::string& shop, const Order& order) {
    const bool deletes = !order.value.empty() && session_.Below(3) == 0;
    Operation write = session_.Begin(deletes ? Verb::kDelete : Verb::kPut, shop, deletes ? "" : NextValue(order.value));
    if (!order.value.empty()) write.values = {order.value};
    const TransactResult result = Transact(session_.sdk(), ItemsOf(shop, order, write.value), session_.call());
    const Ending refusal = absl::IsAborted(result.status) ? Ending::kDeclined : Ending::kFailed;
    const Ending failure = result.outcome == Outcome::kNotApplied ? refusal : Ending::kUnknown;
    session_.End(write, result.ok() ? Ending::kOk : failure, result.status);
    write.retried = result.facts.attempts > 1;
    if (write.ok()) write.number = result.items.empty() ? 0 : result.items.front().number;
    if (write.ending == Ending::kUnknown) visits_[shop].in_doubt = true;
    session_.Record(write);
    return write;
  }

  // Reads and records a page. Returns its items if it has all keys of the shop at one instant.
  std::optional<std::vector<ScanItem>> ReadPage(const std::string& shop) {
    const std::string tag = TagOf(shop);
    Operation read = session_.Begin(Verb::kGet, shop);
    absl::StatusOr<RangePage> page =
        ReadRange(session_.sdk(), tag, {.bucket = session_.call().bucket, .reverse = session_.Below(2) == 0});
    // A final read needs no snapshot, since nothing changes any more. It may be made at a site that is not the home.
    const bool is_whole = page.ok() && page->done && (page->facts.snapshot || read.is_final);
    session_.End(read, is_whole ? Ending::kOk : page.ok() ? Ending::kDeclined : Ending::kFailed, page.status());
    if (is_whole) {
      for (const ScanItem& item : page->items) {
        read.values.push_back(absl::StrCat(absl::StripPrefix(item.key, tag), "=", absl::StrJoin(item.values, ",")));
      }
    } else if (page.ok()) {
      read.note += page->done ? ": the page is no snapshot" : ": the page has ended early";
    }
    session_.Record(read);
    return is_whole ? std::optional(std::move(page->items)) : std::nullopt;
  }

  std::map<std::string, Visit> visits_;
};

}  // namespace

std::unique_ptr<Worker> MakeShopWorker(Session& session, int keys) {
  return std::make_unique<ShopWorker>(session, "shop:", keys);
}

}  // namespace henge::chaos
