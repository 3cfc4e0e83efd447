// Checks the histories of locks and watches (I28, I29).
#include <map>

#include "tools/chaos/check/key_history.h"

namespace henge::chaos {

void CheckLock(const KeyHistory& key, const ClockJumps& clocks, Tally& tally) {
  // Among the grants of the lock so far, the one that its client relied on the longest into the future.
  const Operation* holder = nullptr;
  std::map<int64_t, const Operation*> tokens;
  std::map<Micros, const Operation*> greatest_at;  // Maps a time to the grant with the greatest token until then.
  for (const Operation* grant : key.Acknowledged(Verb::kAcquire)) {
    tally.Checked();
    const Micros until = grant->end + grant->duration;
    // A grant of the lock may reach its client after its TTL has run out. The client then doesn't hold the lock.
    const bool holds = until > grant->end;
    const bool timely = holds && clocks.SkewWithin(grant->start, until) == Micros(0);
    if (timely && holder != nullptr && grant->end < holder->end + holder->duration) {
      tally.Violated("two clients hold the lock at once", {holder, grant});
    }
    if (timely && (holder == nullptr || until > holder->end + holder->duration)) holder = grant;
    if (!grant->number.has_value()) continue;
    const auto [same, is_new] = tokens.try_emplace(*grant->number, grant);
    const auto later = greatest_at.lower_bound(timely ? grant->end : grant->start);
    if (!is_new) {
      tally.Violated("two grants have the same token", {same->second, grant});
    } else if (later != greatest_at.begin() && std::prev(later)->second->number > grant->number) {
      tally.Violated("a later grant has a smaller token", {std::prev(later)->second, grant});
    }
    greatest_at[grant->end] = tokens.rbegin()->second;
  }
}

void CheckWatch(const KeyHistory& key, Tally& tally) {
  std::map<int64_t, const Operation*> last_views;  // The last observation of the key by each watching client.
  for (const Operation* view : key.Acknowledged(Verb::kSee)) last_views[view->client] = view;
  if (last_views.empty() || !key.WasReadAtRest(tally)) return;
  for (const auto& [client, view] : last_views) {
    tally.Checked();
    if (ValueSet(view->values.begin(), view->values.end()) != key.final_values) {
      tally.Violated("a watcher has missed the last change", {view, key.final_read});
    }
  }
}

}  // namespace henge::chaos
