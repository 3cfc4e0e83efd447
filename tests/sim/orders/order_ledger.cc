#include "tests/sim/orders/order_ledger.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr const char* kNamesOfStages[] = {"unborn", "open", "closed", "deleted"};
constexpr unsigned kAllStages = 0b1111;

constexpr unsigned BitOfStage(OrderLedger::Stage stage) { return 1U << stage; }
OrderLedger::Stage FirstStageOf(unsigned stages) { return static_cast<OrderLedger::Stage>(std::countr_zero(stages)); }
int64_t LastStageOf(unsigned stages) { return static_cast<int64_t>(std::bit_width(stages)) - 1; }

bool IsInQuery(const RangeQuery& query, const std::string& key) {
  return key.starts_with(query.prefix) && key >= query.start && (query.end.empty() || key < query.end);
}

// Returns whether the range lists `key` after `bound`. Each key follows an empty bound.
bool IsListedAfter(const RangeQuery& query, const std::string& key, const std::string& bound) {
  return bound.empty() || (query.reverse ? key < bound : key > bound);
}

}  // namespace

OrderLedger::OrderLedger(std::string prefix, Report report)
    : prefix_(std::move(prefix)), report_(std::move(report)), keys_{CounterKey()} {}

std::string OrderLedger::IndexKey(size_t order) const {
  return absl::StrCat(prefix_, "open:", absl::Dec(order, absl::kZeroPad4));
}

std::string OrderLedger::OrderKey(size_t order) const {
  return absl::StrCat(prefix_, "order:", absl::Dec(order, absl::kZeroPad4));
}

std::string OrderLedger::ValueOf(size_t change) const {
  return absl::StrCat(kNamesOfStages[changes_[change].to], "-by-", change);
}

size_t OrderLedger::AddOrder() {
  keys_.insert({IndexKey(orders_.size()), OrderKey(orders_.size())});
  orders_.emplace_back();
  return orders_.size() - 1;
}

size_t OrderLedger::Begin(size_t order, Stage from, Stage to) {
  orders_[order].changes.push_back(changes_.size());
  changes_.push_back({order, from, to, Now()});
  return changes_.size() - 1;
}

OrderLedger::Stage OrderLedger::KnownAt(const Order& order, uint64_t tick) {
  for (const Stage stage : {kDeleted, kClosed, kOpen}) {
    if (order.known_at[stage] < tick) return stage;
  }
  return kUnborn;
}

OrderLedger::Stages OrderLedger::Reachable(const Order& order) const {
  Stages stages = BitOfStage(kUnborn);
  for (const size_t number : order.changes) {
    const Change& change = changes_[number];
    if (!change.is_refused && order.left_by[change.from].value_or(number) == number) stages |= BitOfStage(change.to);
  }
  return stages;
}

void OrderLedger::Learn(size_t order, Stage stage) {
  uint64_t& known_at = orders_[order].known_at[stage];
  known_at = std::min(known_at, ++ticks_);
}

void OrderLedger::NoteApplied(size_t change) {
  const Change& applied = changes_[change];
  const std::string key = OrderKey(applied.order);
  if (applied.is_refused) report_(absl::StrCat(key, " is ", ValueOf(change), ", which was refused or had to be"));
  std::optional<size_t>& winner = orders_[applied.order].left_by[applied.from];
  if (winner.value_or(change) != change) {
    report_(absl::StrCat(key, " is both ", ValueOf(*winner), " and ", ValueOf(change), " under one condition"));
  }
  winner = change;
}

void OrderLedger::Acknowledge(size_t change, int64_t counter) {
  const Change& applied = changes_[change];
  NoteApplied(change);
  Learn(applied.order, applied.to);
  const int64_t least = applied.began.counter + applied.to - applied.from;
  int64_t most = 0;
  for (const Order& order : orders_) most += LastStageOf(Reachable(order));
  const std::string result = absl::StrCat("change ", change, " has left ", CounterKey(), " at ", counter);
  if (counter < least || counter > most) report_(absl::StrCat(result, ", not at ", least, " to ", most));
  if (!counts_.insert(counter).second) report_(result + ", as another one has");
  counter_ = std::max(counter_, counter);
}

void OrderLedger::Refuse(size_t change) {
  Change& refused = changes_[change];
  refused.is_refused = true;
  const Order& order = orders_[refused.order];
  if (order.left_by[refused.from] == change || (Reachable(order) & BitOfStage(Known(refused.order))) == 0) {
    report_(absl::StrCat(OrderKey(refused.order), " was seen ", ValueOf(change), ", which is refused now"));
  }
}

void OrderLedger::CheckConflict(size_t change) const {
  const Change& failed = changes_[change];
  const auto is_rival = [&](size_t other) {
    return other != change && changes_[other].from == failed.from && !changes_[other].is_refused;
  };
  if (std::ranges::any_of(orders_[failed.order].changes, is_rival)) return;
  report_(absl::StrCat("the condition of change ", change, " has failed, though ", OrderKey(failed.order), " is still ",
                       kNamesOfStages[failed.from]));
}

OrderLedger::Stages OrderLedger::StagesOfKey(size_t order, bool is_index, const Shown& shown) {
  const Stages with_key = is_index ? BitOfStage(kOpen) : BitOfStage(kOpen) | BitOfStage(kClosed);
  const auto found = shown.find(is_index ? IndexKey(order) : OrderKey(order));
  if (found == shown.end()) return kAllStages & ~with_key;
  if (!found->second.has_value()) return with_key;
  for (const size_t change : orders_[order].changes) {
    if (ValueOf(change) != *found->second) continue;
    NoteApplied(change);
    return with_key & BitOfStage(changes_[change].to);
  }
  report_(absl::StrCat(found->first, " has the value '", *found->second, "', which nobody has written"));
  return with_key;
}

void OrderLedger::CheckCounter(Moment began, const Shown& shown, int64_t least, int64_t most) {
  const auto found = shown.find(CounterKey());
  if (found != shown.end() && !found->second.has_value()) return;
  int64_t counter = 0;
  if (found != shown.end() && !absl::SimpleAtoi(*found->second, &counter)) counter = -1;
  const std::string shows = absl::StrCat(CounterKey(), " is ", counter);
  if (counter < began.counter) return report_(absl::StrCat(shows, " after it was ", began.counter));
  if (counter < least || counter > most) {
    return report_(absl::StrCat(shows, ", but its orders have made ", least, " to ", most, " steps"));
  }
  counter_ = std::max(counter_, counter);
}

void OrderLedger::Observe(Moment began, const std::function<bool(const std::string&)>& covers, const Shown& shown) {
  for (const auto& [key, value] : shown) {
    if (!keys_.contains(key)) return report_(absl::StrCat("a read shows ", key, ", which nobody has written"));
  }
  int64_t least = 0;
  int64_t most = 0;
  for (size_t order = 0; order < orders_.size(); ++order) {
    Stages stages = kAllStages;
    if (covers(IndexKey(order))) stages &= StagesOfKey(order, /*is_index=*/true, shown);
    if (covers(OrderKey(order))) stages &= StagesOfKey(order, /*is_index=*/false, shown);
    if (stages == 0) return report_("a read shows half a transaction on " + OrderKey(order));
    const Stage known = KnownAt(orders_[order], began.tick);
    const Stages possible = stages & Reachable(orders_[order]);
    if (possible == 0) return report_("a read shows " + OrderKey(order) + " changed, but each such change was refused");
    stages = possible & ~(BitOfStage(known) - 1);
    if (stages == 0) {
      return report_(absl::StrCat("a read shows ", OrderKey(order), " ", kNamesOfStages[LastStageOf(possible)],
                                  " after it was ", kNamesOfStages[known]));
    }
    Learn(order, FirstStageOf(stages));
    least += FirstStageOf(stages);
    most += LastStageOf(stages);
  }
  if (covers(CounterKey())) CheckCounter(began, shown, least, most);
}

void OrderLedger::ObservePage(const RangeResult& page, Moment began, Walk* walk) {
  const RangeQuery& query = walk->query;
  if (query.limit > 0 && page.entries.size() > query.limit) report_("a page exceeds its limit");
  if (!page.done && page.cursor == query.cursor) report_("a page has made no progress");
  Shown shown;
  std::string last = walk->last;
  for (const RangeEntry& entry : page.entries) {
    if (!IsInQuery(query, entry.key) || !IsListedAfter(query, entry.key, last) ||
        entry.values.size() != (query.keys_only ? 0 : 1)) {
      return report_(absl::StrCat("a page shows ", entry.key, " with ", entry.values.size(), " values after ", last));
    }
    shown[entry.key] = query.keys_only ? std::nullopt : std::optional(entry.values.front());
    last = entry.key;
  }
  const auto is_passed = [&](const std::string& key) {
    return IsInQuery(query, key) && IsListedAfter(query, key, walk->last) &&
           (page.done || !IsListedAfter(query, key, last));
  };
  // An earlier page may have passed over the absent keys before the first key of this one.
  const auto is_in_gap = [&](const std::string& key) {
    return !query.cursor.empty() && (shown.empty() || IsListedAfter(query, page.entries.front().key, key));
  };
  if (query.cursor.empty()) walk->since = began;
  Observe(walk->since, [&](const std::string& key) { return is_passed(key) && is_in_gap(key); }, {});
  Observe(
      began, [&](const std::string& key) { return is_passed(key) && !is_in_gap(key); }, shown);
  if (!shown.empty()) walk->since = began;
  walk->last = last;
  walk->query.cursor = page.cursor;
}

}  // namespace henge::sim
