// Checks the histories of login sessions, and of keys with siblings. Each write of such a key names the values that it
// replaces (I1, I4, I7), and a value may expire.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "tools/chaos/check/key_history.h"

namespace henge::chaos {
namespace {

// Bounds how far the check follows the chain of values that a sibling has replaced, which keeps its running time
// linear.
constexpr size_t kAncestorsMax = 64;
// Expiry times may be off by this much, because servers round their times and their clocks are slewed.
constexpr Micros kExpiryTolerance = std::chrono::milliseconds(100);

bool MayHaveExpired(const Operation& put, const Operation& read, const ClockJumps& clocks) {
  return put.duration > Micros(0) &&
         put.start + put.duration <= read.end + clocks.SkewWithin(put.start, read.end) + kExpiryTolerance;
}

// Returns the values that another write has replaced, directly or indirectly, so that the final reads need not show
// them. The replacing write is either visible in the final read, or is one that no read can show: a delete or an
// expired put that may have taken effect.
ValueSet Superseded(const KeyHistory& key, const ClockJumps& clocks) {
  HENGE_CHECK(key.final_read != nullptr);
  Operations waiting;
  for (const Operation* write : key.operations) {
    if (write->reads() || !write->may_apply()) continue;
    if (write->verb == Verb::kDelete || key.final_values.contains(write->value) ||
        MayHaveExpired(*write, *key.final_read, clocks)) {
      waiting.push_back(write);
    }
  }
  ValueSet superseded;
  while (!waiting.empty()) {
    const Operation* write = waiting.back();
    waiting.pop_back();
    for (const std::string& value : write->values) {
      const Operation* ancestor = Find(key.writers, value);
      if (superseded.insert(value).second && ancestor != nullptr) waiting.push_back(ancestor);
    }
  }
  return superseded;
}

void CheckNothingLost(const KeyHistory& key, const ClockJumps& clocks, Tally& tally) {
  const Operations puts = key.Acknowledged(Verb::kPut);
  if (puts.empty() || !key.WasReadAtRest(tally)) return;
  const ValueSet superseded = Superseded(key, clocks);
  for (const Operation* put : puts) {
    if (MayHaveExpired(*put, *key.final_read, clocks)) continue;
    tally.Checked();
    if (key.final_values.contains(put->value) || superseded.contains(put->value)) continue;
    tally.Violated(Quote(put->value) + " is gone, and no value or delete is in its place", {put, key.final_read});
  }
}

void CheckNothingCameBack(const KeyHistory& key, Tally& tally) {
  for (const Operation* write : key.operations) {
    if (write->reads() || !write->ok()) continue;
    for (const std::string& value : write->values) {
      const Operation* old = Find(key.writers, value);
      if (old == nullptr || old->retried || !key.WasReadAtRest(tally)) continue;
      tally.Checked();
      if (key.final_values.contains(value)) tally.Violated(Quote(value) + " is back", {old, write, key.final_read});
    }
  }
}

// Returns a write that `put` has replaced, directly or indirectly, although its value is still in `shown`. Returns null
// if there is none. The search stops at the time `oldest`, before which no value in `shown` was written.
const Operation* ShownAncestor(const KeyHistory& key, const Operation& put, const ValueSet& shown, Micros oldest) {
  Operations line = {&put};
  size_t steps = 0;
  for (size_t next = 0; next < line.size(); ++next) {
    for (const std::string& value : line[next]->values) {
      if (++steps > kAncestorsMax) return nullptr;
      const Operation* ancestor = Find(key.writers, value);
      if (ancestor == nullptr || ancestor->start < oldest) continue;
      if (!ancestor->retried && shown.contains(value)) return ancestor;
      line.push_back(ancestor);
    }
  }
  return nullptr;
}

void CheckSiblings(const KeyHistory& key, const Operation& read, const Operations& puts, Tally& tally) {
  if (puts.size() < 2) return;
  tally.Checked();
  const ValueSet shown(read.values.begin(), read.values.end());
  const Micros oldest = std::ranges::min(puts, {}, &Operation::start)->start;
  for (const Operation* put : puts) {
    if (const Operation* ancestor = ShownAncestor(key, *put, shown, oldest); ancestor != nullptr) {
      return tally.Violated(absl::StrCat(Quote(ancestor->value), " is shown beside its successor ", Quote(put->value)),
                            {ancestor, put, &read});
    }
  }
}

// Returns the time after which no read may show the value of `put`, if all clocks are right. A retried or
// unacknowledged put has no such time: it may be applied late, and its TTL starts only then.
Micros LatestExpiry(const Operation& put) {
  const bool known = put.duration > Micros(0) && put.ok() && !put.retried;
  return known ? put.end + put.duration + kExpiryTolerance : Micros::max();
}

}  // namespace

void CheckValues(const KeyHistory& key, const ClockJumps& clocks, Verdict& verdict) {
  CheckNothingLost(key, clocks, verdict.promises[Promise::kNoLoss]);
  CheckNothingCameBack(key, verdict.promises[Promise::kNoReturn]);
  Tally& expiry = verdict.promises[Promise::kExpiry];
  Micros first_expiry = Micros::max();
  Micros first_touch = Micros::max();
  for (const Operation* write : key.operations) {
    first_expiry = std::min(first_expiry, LatestExpiry(*write));
    if (write->verb == Verb::kTouch && write->may_apply()) first_touch = std::min(first_touch, write->start);
  }
  for (const Operation* read : key.Acknowledged(Verb::kGet)) {
    Operations puts;
    for (const std::string& value : read->values) {
      if (const Operation* put = Find(key.writers, value); put != nullptr) puts.push_back(put);
    }
    CheckSiblings(key, *read, puts, verdict.promises[Promise::kSiblings]);
    if (read->start <= first_expiry || read->end >= first_touch) continue;
    expiry.Checked();
    const auto expired = std::ranges::find_if(puts, [&](const Operation* put) {
      return read->start - clocks.SkewWithin(put->start, read->end) > LatestExpiry(*put);
    });
    if (expired != puts.end()) expiry.Violated(Quote((*expired)->value) + " is shown after its TTL", {*expired, read});
  }
}

// Checks that a login session, a key with a TTL, stays alive while its client renews it. Other sites may not see the
// key until the end of the run, so only renewals and final reads are judged.
void CheckSession(const KeyHistory& key, Tally& tally) {
  const Operation* renewal = nullptr;  // The last renewal that surely took effect.
  for (const Operation* one : key.operations) {
    const bool must_live = renewal != nullptr && one->end + kExpiryTolerance < renewal->start + renewal->duration;
    const bool shows = one->verb == Verb::kTouch ? one->served() : one->is_final && one->ok();
    if (must_live && shows) {
      tally.Checked();
      if (one->reads() ? one->values.empty() : !one->ok())
        tally.Violated("the session has ended, although its TTL had not passed", {renewal, one});
    }
    if (one->reads()) continue;
    if (one->ok()) renewal = one;
    // A write with an unknown outcome may have shortened the TTL.
    if (one->served() ? !one->ok() : one->may_apply() && must_live && one->duration < renewal->duration)
      renewal = nullptr;
  }
  if (renewal != nullptr) key.WasReadAtRest(tally);
}

}  // namespace henge::chaos
