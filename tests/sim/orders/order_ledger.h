// Checks transactions on orders, and the pages and batches that show them (I58).
//
// An order passes through stages, and never returns to one. It has one key while it exists, and an index entry while it
// is open. Each transaction also adds its steps to a counter, which thus is the sum of the stages of all orders. So the
// keys of one instant determine each other, and no search for an order of the transactions is needed.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/model/messages/range_message.h"

namespace henge::sim {

class OrderLedger {
 public:
  enum Stage : uint8_t { kUnborn, kOpen, kClosed, kDeleted };
  // What clients knew when a call began. The default stands for the time before all transactions.
  struct Moment {
    uint64_t tick = 0;
    int64_t counter = 0;
  };
  // Maps the keys that a reply shows to their values. A page that lists only keys has no values.
  using Shown = std::map<std::string, std::optional<std::string>>;
  // A range that a client reads page by page.
  struct Walk {
    RangeQuery query;
    std::string last = {};  // The last key that the walk has shown.
    Moment since = {};      // When the page that showed `last` began.
  };
  using Report = std::function<void(const std::string&)>;

  // All keys begin with `prefix`. `report` gets each violation.
  OrderLedger(std::string prefix, Report report);

  const std::string& prefix() const { return prefix_; }
  size_t orders() const { return orders_.size(); }
  std::string CounterKey() const { return prefix_ + "count"; }
  std::string IndexKey(size_t order) const;
  std::string OrderKey(size_t order) const;
  // Returns the value that a change writes into its order and its index entry.
  std::string ValueOf(size_t change) const;
  // Returns the last stage that the order has surely reached.
  Stage Known(size_t order) const { return KnownAt(orders_[order], UINT64_MAX); }
  Moment Now() { return {++ticks_, counter_}; }

  size_t AddOrder();
  // Records a transaction whose condition holds only at the stage `from`, and returns its number.
  size_t Begin(size_t order, Stage from, Stage to);
  // `counter` is the result of the transaction's increment.
  void Acknowledge(size_t change, int64_t counter);
  // Records that the change has no effect, and never will.
  void Refuse(size_t change);
  // Checks that another change explains why the condition of this one has failed.
  void CheckConflict(size_t change) const;

  // Checks a reply that claims to show one instant of the keys for which `covers` is true.
  void Observe(Moment began, const std::function<bool(const std::string&)>& covers, const Shown& shown);
  // Checks a page that claims to show one instant, and advances `walk` to its next page.
  void ObservePage(const RangeResult& page, Moment began, Walk* walk);

 private:
  using Stages = unsigned;  // A bit for each stage.
  struct Change {
    size_t order = 0;
    Stage from = kUnborn, to = kUnborn;
    Moment began;
    bool is_refused = false;
  };
  struct Order {
    std::vector<size_t> changes = {};
    std::array<std::optional<size_t>, kDeleted> left_by = {};  // The change that has ended each stage, once known.
    std::array<uint64_t, kDeleted + 1> known_at = {0, UINT64_MAX, UINT64_MAX, UINT64_MAX};
  };

  static Stage KnownAt(const Order& order, uint64_t tick);
  // Returns the stages to which the changes so far may have led.
  Stages Reachable(const Order& order) const;
  // Returns the stages at which the order's key, or its index entry, is as `shown` has it.
  Stages StagesOfKey(size_t order, bool is_index, const Shown& shown);
  void NoteApplied(size_t change);
  void Learn(size_t order, Stage stage);
  void CheckCounter(Moment began, const Shown& shown, int64_t least, int64_t most);

  const std::string prefix_;
  const Report report_;
  std::vector<Order> orders_;
  std::vector<Change> changes_;
  std::set<std::string> keys_;
  std::set<int64_t> counts_;  // The results of the acknowledged increments.
  uint64_t ticks_ = 0;
  int64_t counter_ = 0;  // The greatest value that a client has seen.
};

}  // namespace henge::sim
