// Checks the histories of counters, sets and queues (I30, I32, I33).
#include <algorithm>

#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/chaos/check/key_history.h"

namespace henge::chaos {
namespace {

struct CounterRange {
  absl::int128 least = 0;
  absl::int128 most = 0;

  void Add(const Operation& add, bool surely) {
    if (add.verb != Verb::kAdd || !add.may_apply()) return;
    if (surely || *add.number < 0) least += *add.number;
    if (surely || *add.number > 0) most += *add.number;
  }
  bool Contains(int64_t number) const { return least <= number && number <= most; }
  std::string Text() const {
    return absl::StrFormat("%d", least) + (least == most ? "" : absl::StrFormat(" to %d", most));
  }
};

}  // namespace

void CheckCounter(const KeyHistory& key, Tally& tally) {
  // A read during the load may miss any increment, because the increment may be on the other side of a network
  // partition. Only the final reads must see them all.
  CounterRange begun;
  auto next = key.operations.begin();
  for (const Operation* read : key.Acknowledged(Verb::kGet)) {
    if (read->is_final) continue;
    for (; next != key.operations.end() && (*next)->start <= read->end; ++next) begun.Add(**next, false);
    tally.Checked();
    if (begun.Contains(*read->number)) continue;
    tally.Violated("the increments until then make " + begun.Text(), {read});
  }
  const Operations adds = key.Acknowledged(Verb::kAdd);
  if ((adds.empty() && key.final_read == nullptr) || !key.WasReadAtRest(tally)) return;
  CounterRange all;
  for (const Operation* add : key.operations) all.Add(*add, add->ok());
  tally.Checked();
  const int64_t total = *key.final_read->number;
  if (all.Contains(total)) return;
  const bool lacks = total < all.least;
  tally.Violated(absl::StrFormat("the counter is too %s by %d: its increments make %s", lacks ? "low" : "high",
                                 lacks ? all.least - total : total - all.most, all.Text()),
                 {adds.empty() ? nullptr : adds.back(), key.final_read});
}

void CheckSet(const KeyHistory& key, Tally& tally) {
  const Operations adds = key.Acknowledged(Verb::kAdd);
  if (adds.empty() || !key.WasReadAtRest(tally)) return;
  ByValue removals;
  for (const Operation* removal : key.operations) {
    if (removal->verb != Verb::kRemove || !removal->may_apply()) continue;
    const Operation*& kept = removals[removal->value];
    if (kept == nullptr || removal->ok()) kept = removal;
  }
  for (const Operation* add : adds) {
    tally.Checked();
    const Operation* removal = Find(removals, add->value);
    const bool shown = key.final_values.contains(add->value);
    if (!shown && removal == nullptr) {
      tally.Violated(Quote(add->value) + " is gone, and nobody has removed it", {add, key.final_read});
    } else if (shown && removal != nullptr && removal->ok() && !add->retried) {
      tally.Violated(Quote(add->value) + " is back after its removal", {add, removal, key.final_read});
    }
  }
}

void CheckQueue(const KeyHistory& key, Tally& tally) {
  Operations takers = key.Acknowledged(Verb::kPop);
  if (key.final_read != nullptr) takers.push_back(key.final_read);
  ByValue delivered;
  for (const Operation* taker : takers) {
    for (const std::string& value : taker->values) {
      tally.Checked();
      const auto [first, is_new] = delivered.try_emplace(value, taker);
      if (!is_new) tally.Violated(Quote(value) + " has come twice", {Find(key.writers, value), first->second, taker});
    }
  }
  Operations missing = key.Acknowledged(Verb::kPush);
  if (missing.empty() || !key.WasReadAtRest(tally)) return;
  size_t unanswered = 0;
  for (const Operation* pop : key.operations) {
    if (pop->verb != Verb::kPop || pop->ending != Ending::kUnknown) continue;
    // This pop has a reply, and counts as unknown only because its site was lost. It can have taken no item other than
    // the one in its reply.
    unanswered += pop->values.empty() ? 1 : 0;
    for (const std::string& value : pop->values) delivered.try_emplace(value, pop);
  }
  std::erase_if(missing, [&delivered](const Operation* push) { return delivered.contains(push->value); });
  for (size_t i = unanswered; i < missing.size(); ++i) {
    tally.Checked();
    tally.Violated(absl::StrCat(Quote(missing[i]->value), " was never delivered. Missing items: ", missing.size(),
                                "; pops with an unknown outcome: ", unanswered),
                   {missing[i], key.final_read});
  }
}

// Checks that no cache hit shows a value that a later write had replaced. A miss is always correct. A delete counts as
// replacing earlier values even if it found no key.
void CheckCache(const KeyHistory& key, Tally& tally) {
  Operations writes;
  std::ranges::copy_if(key.operations, std::back_inserter(writes), [](const Operation* one) {
    return one->verb == Verb::kDelete ? one->served() : one->verb == Verb::kPut && one->ok();
  });
  std::ranges::stable_sort(writes, {}, &Operation::end);
  auto next = writes.begin();
  const Operation* latest = nullptr;  // Among the writes that ended before the current read, the one that began last.
  for (const Operation* read : key.operations) {
    if (!read->reads() || !read->ok()) continue;
    for (; next != writes.end() && (*next)->end < read->start; ++next) {
      if (latest == nullptr || (*next)->start > latest->start) latest = *next;
    }
    for (const std::string& value : read->values) {
      tally.Checked();
      const Operation* const write = Find(key.writers, value);
      if (write == nullptr || latest == nullptr || !write->ok() || write->end >= latest->start) continue;
      tally.Violated(Quote(value) + " was a hit after it had been replaced or deleted", {write, latest, read});
    }
  }
}

}  // namespace henge::chaos
