// One delivery round: sends pages of hints, and removes each hint once it is acknowledged.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "core/model/messages/repair_refusal.h"
#include "core/model/ring/slot.h"
#include "core/runtime/timer_await.h"
#include "replica/hints/hint_delivery.h"

namespace henge {
namespace {

// Other stores drop hints of this age (H21). This one delivers them, with an event.
constexpr int64_t kOldHintMs = int64_t{3} * 3600 * 1000;
// A holder that took nothing is left out for so long, while the others get their hints.
constexpr Duration kLeaveOutFor = std::chrono::seconds(5);

// Whether the callee is unreachable or takes nothing now, so that the next hint would fail too.
bool IsUnreachable(const absl::Status& status) {
  if (WaitsForBackup(status)) return false;
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status) ||
         absl::IsCancelled(status);
}

// Whether one side knows an older cluster state, which passes.
bool IsStale(const absl::Status& status) { return absl::IsAborted(status) || absl::IsFailedPrecondition(status); }

}  // namespace

// The results of one page.
struct HintDelivery::PageRun {
  int open = 0;
  bool all_sent = false;
  bool unreachable = false;
  bool left_some = false;
  int64_t oldest_left_ms = 0;  // when the oldest hint that stays was stored; 0 if none does
  int64_t spread_ms = 0;       // as in Course
  SegmentSet grown;            // as in Course
  bool spread_failed = false;
  uint64_t stuck = 0;                       // delivered hints that a damaged block keeps from being removed
  std::optional<HintStore::Damage> damage;  // the first that this page has met
  MemberId awaited;                         // a dead member for which hints stay
  std::map<MemberId, MonotonicTime> away;   // until when these are left out: they seem alive, and took nothing
  std::set<BucketId> held;                  // their hints wait for a backup, so this round sends no further ones
  Completion<bool> done;

  void Leave(int64_t stored_at_ms) {
    oldest_left_ms = oldest_left_ms == 0 ? stored_at_ms : std::min(oldest_left_ms, stored_at_ms);
  }

  // A removal reads the record's hints for all members. One of those may lie in a damaged block.
  void NoteStuck(PartitionId partition, const absl::Status& why) {
    ++stuck;
    if (!damage.has_value()) damage = HintStore::Damage{partition, partition, std::string(why.message())};
  }

  void CloseOne() {
    --open;
    Check();
  }
  void Check() {
    if (all_sent && open == 0) done.Set(true);
  }
};

// One hint in flight to all nodes that must have it.
struct HintDelivery::Item {
  HintKey key;
  uint64_t digest = 0;
  int64_t stored_at_ms = 0;
  std::string object;
  Era era;
  bool redirected = false;
  bool stays = false;
  size_t missing = 0;
  bool failed = false;
  bool taken = false;       // by one receiver at least. If neither: all refuse it as older than a reaping (P22)
  bool refused = false;     // by a receiver that takes others
  std::set<MemberId> away;  // unreachable receivers
  std::shared_ptr<PageRun> run;
};

Task<absl::StatusOr<HintStore::Page>> HintDelivery::ReadPage(MemberId target, std::string cursor, size_t items_max) {
  Completion<absl::StatusOr<HintStore::Page>> read;
  keeper_.shelf().ReadPage(target, std::move(cursor), options_.page_bytes, items_max,
                           [read](absl::StatusOr<HintStore::Page> page) mutable { read.Set(std::move(page)); });
  CompleteAt late(env_.executor, read, env_.clock.Now() + kStorePatience,
                  absl::DeadlineExceededError("the hint store doesn't answer"));
  co_return co_await read;
}

Task<void> HintDelivery::Round(MemberId target, Kind kind) {
  std::string cursor;
  bool failed = false;
  bool left_some = false;
  const uint64_t changes = changes_;
  // A hint may take a while until a page shows it.
  const int64_t shown_ms = env_.clock.WallNow().time_since_epoch().count() -
                           std::chrono::duration_cast<std::chrono::milliseconds>(kStorePatience).count();
  const int64_t spread_ms = courses_.at(target).spread_in == changes ? courses_.at(target).spread_ms : 0;
  const SegmentSet grown = courses_.at(target).grown | keeper_.shelf().TakeGrown(target);
  courses_.at(target).grown = grown;
  bool spread = kind != Kind::kProbe;
  std::map<MemberId, MonotonicTime> away;
  std::set<BucketId> held;
  SayIfStranger(target);
  HintShelf::Pass pass = keeper_.shelf().BeginPass(target);
  size_t items_max = kind == Kind::kProbe ? 1 : options_.page_items;
  for (bool more = true; more && !failed && !stopped_;) {
    absl::StatusOr<HintStore::Page> page = co_await ReadPage(target, std::move(cursor), items_max);
    if (!page.ok()) {
      env_.tracer.Event(Severity::kWarning, "HintsUnreadable",
                        {{"target", uint64_t{target.value()}}, {"status", page.status().ToString()}});
      failed = true;
      break;
    }
    cursor = std::move(page->cursor);
    more = !page->done;
    items_max = options_.page_items;
    pass.unread -= std::min<uint64_t>(pass.unread, page->items.size() + page->broken.size());
    auto run = std::make_shared<PageRun>();
    run->damage = page->damage;
    run->spread_ms = spread_ms;
    run->grown = grown;
    run->away = away;
    run->held = held;
    const bool ended = co_await SendPage(*std::move(page), kind, run);
    away = run->away;
    held = run->held;
    failed = !ended || run->unreachable;
    left_some = left_some || run->left_some;
    spread = spread && !run->spread_failed;
    pass.unread += run->stuck;
    if (!pass.damage.has_value()) pass.damage = run->damage;
    pass.awaited = std::max(pass.awaited, run->awaited);
    if (pass.oldest_left_ms == 0 || (run->oldest_left_ms != 0 && run->oldest_left_ms < pass.oldest_left_ms)) {
      pass.oldest_left_ms = run->oldest_left_ms;
    }
    if (!more && !failed && keeper_.shelf().EndPass(target, pass, env_.clock.Now())) SayDamaged(target, pass);
  }
  failed = failed || pass.damage.has_value();
  if (spread && !failed) {
    Course& course = courses_.at(target);
    course.spread_ms = shown_ms;
    course.spread_in = changes;
    course.grown.reset();
  }
  // Nothing announces the end of a backup's first step, so the pauses stay short while hints wait for it.
  if (!held.empty() && !failed) courses_.at(target).backoff = options_.backoff_min;
  End(target, kind, failed, left_some);
}

Task<bool> HintDelivery::SendPage(HintStore::Page page, Kind kind, std::shared_ptr<PageRun> run) {
  for (auto& [key, hint] : page.items) {
    if (run->held.contains(key.record.bucket)) {
      run->Leave(hint.stored_at_ms);
      run->left_some = run->spread_failed = true;
      continue;
    }
    // The ring may change while the budget makes this wait, so it is asked for each hint.
    const Duration wait = budget_.Take(HintBytes(key, hint), env_.clock.Now());
    if (wait > Duration{0}) co_await SleepUntil(env_.executor, env_.clock.Now() + wait);
    if (run->unreachable || stopped_) break;
    HintRoute route = RouteOf(*ring_, key);
    if (route.fate == HintFate::kDrop) {
      Drop(std::move(key), ObjectDigest(hint.object), run);
    } else if (route.fate == HintFate::kDeliver &&
               (route.redirected ? AllTake(route, *run) : kind != Kind::kRoutesOnly)) {
      Send(std::move(key), std::move(hint), std::move(route), /*stays=*/false, run);
    } else {
      run->Leave(hint.stored_at_ms);
      if (route.redirected || route.fate == HintFate::kWait) run->left_some = true;
      if (route.redirected && kind != Kind::kProbe) {
        SendToLiving(std::move(key), std::move(hint), std::move(route), run);
      }
    }
  }
  run->all_sent = true;
  run->Check();
  CompleteAt late(env_.executor, run->done, env_.clock.Now() + options_.call_timeout + kStorePatience, false);
  co_return co_await run->done;
}

// Logs that the target is no longer a member, so its hints go to the present owners (P18).
void HintDelivery::SayIfStranger(MemberId target) {
  if (ring_->state().FindMember(target) != nullptr) return;
  const auto pending = keeper_.shelf().pending().find(target);
  if (pending == keeper_.shelf().pending().end()) return;
  env_.tracer.Event(Severity::kWarning, "HintsForNoMember",
                    {{"target", uint64_t{target.value()}}, {"hints", pending->second.count}});
}

void HintDelivery::SayDamaged(MemberId target, const HintShelf::Pass& pass) {
  env_.tracer.Event(Severity::kAlarm, "HintsDamaged",
                    {{"target", uint64_t{target.value()}},
                     {"hints", pass.unread},
                     {"first_partition", uint64_t{pass.damage->first.value()}},
                     {"last_partition", uint64_t{pass.damage->last.value()}},
                     {"why", pass.damage->why}});
}

bool HintDelivery::Takes(MemberId member, const PageRun& run) const {
  const auto away = run.away.find(member);
  return MayTake(member) && (away == run.away.end() || env_.clock.Now() >= away->second);
}

bool HintDelivery::AllTake(const HintRoute& route, const PageRun& run) const {
  return std::all_of(route.to.begin(), route.to.end(), [&](MemberId member) { return Takes(member, run); });
}

void HintDelivery::SendToLiving(HintKey key, StoredHint hint, HintRoute route, std::shared_ptr<PageRun> run) {
  const auto dead = std::find_if_not(route.to.begin(), route.to.end(), [this](MemberId to) { return MayTake(to); });
  if (dead != route.to.end()) run->awaited = *dead;
  const bool grew = run->grown[SegmentOf(key.record.bucket, key.record.key)];
  if (hint.stored_at_ms < run->spread_ms && !grew) return;
  // The other holders have the record, or hints of their own.
  const bool only_target = ring_->Holds(key.record.partition, key.target);
  std::erase_if(route.to, [&](MemberId to) { return !Takes(to, *run) || (only_target && to != key.target); });
  if (!route.to.empty()) Send(std::move(key), std::move(hint), std::move(route), /*stays=*/true, std::move(run));
}

void HintDelivery::Send(HintKey key, StoredHint hint, HintRoute route, bool stays, std::shared_ptr<PageRun> run) {
  ++run->open;
  auto item = std::make_shared<Item>();
  item->key = std::move(key);
  item->digest = ObjectDigest(hint.object);
  item->stored_at_ms = hint.stored_at_ms;
  item->object = std::move(hint.object);
  item->era = Era(static_cast<uint32_t>(hint.era));
  item->redirected = route.redirected;
  item->stays = stays;
  item->run = std::move(run);
  SendTo(std::move(item), std::move(route));
}

void HintDelivery::SendTo(std::shared_ptr<Item> item, HintRoute route) {
  item->missing = route.to.size();
  const MonotonicTime deadline = env_.clock.Now() + options_.call_timeout;
  for (MemberId to : route.to) {
    MergeRequest request{.key = item->key.record,
                         .epoch = ring_->Epoch(item->key.record.partition),
                         .object = item->object,
                         .minter = std::nullopt,
                         .cause = MergeCause::kHint,
                         .era = item->era};
    if (to == options_.self) {
      replica_.Merge(std::move(request), [this, item, to](const absl::StatusOr<MergeReply>& reply) mutable {
        OnReply(std::move(item), to, reply.status());
      });
    } else {
      env_.transport.Call(to, std::move(request), deadline,
                          [this, item, to](const absl::StatusOr<PeerReply>& reply) mutable {
                            OnReply(std::move(item), to, reply.status());
                          });
    }
  }
}

void HintDelivery::OnReply(std::shared_ptr<Item> item, MemberId from, const absl::Status& status) {
  item->taken = item->taken || status.ok();
  if (!status.ok()) {
    ++keeper_.shelf().figures().delivery_failures;
    item->failed = item->failed || !absl::IsOutOfRange(status);
    item->refused = item->refused || !(IsUnreachable(status) || absl::IsOutOfRange(status));
    if (IsUnreachable(status)) {
      item->away.insert(from);
    } else if (WaitsForBackup(status)) {
      item->run->held.insert(item->key.record.bucket);
    } else if (!IsStale(status) && !absl::IsOutOfRange(status)) {
      // Only this hint is refused. It stays and is counted, and does not hold up the others (H50).
      env_.tracer.Event(
          Severity::kError, "HintRefused",
          {{"by", uint64_t{from.value()}}, {"key_hash", Hash64(item->key.record.key)}, {"status", status.ToString()}});
    }
  }
  if (--item->missing > 0) return;
  if (item->taken && !item->away.contains(item->key.target)) {
    // The full disk of a new owner, for example, must not keep the next hints from the target.
    for (MemberId member : item->away) item->run->away[member] = env_.clock.Now() + kLeaveOutFor;
  } else if (!item->away.empty()) {
    item->run->unreachable = true;
  }
  if (item->failed || item->stays) {
    item->run->spread_failed = item->run->spread_failed || item->refused;
    item->run->Leave(item->stored_at_ms);
    item->run->left_some = true;
    item->run->CloseOne();
  } else if (item->taken) {
    Remove(std::move(item));
  } else {
    GoAround(std::move(item));
  }
}

// The target has lost its disk amid a reaping, and takes nothing older from then on. The other owners take the hint,
// and the target gets the record from them. If they refuse it too, this node's own disk is an old one (P24).
void HintDelivery::GoAround(std::shared_ptr<Item> item) {
  HintRoute others{.redirected = true};
  for (MemberId owner : ring_->Owners(item->key.record.partition)) {
    if (owner != item->key.target) others.to.push_back(owner);
  }
  if (!item->redirected && !others.to.empty()) {
    item->redirected = true;
    return SendTo(std::move(item), std::move(others));
  }
  HintKey key = item->key;
  keeper_.Renew(std::move(key), [item](const absl::StatusOr<bool>& removed) {
    if (!removed.ok()) item->run->unreachable = true;
    item->run->left_some = true;
    item->run->CloseOne();
  });
}

// All receivers have the hint durably, or get the record from those that have it. If a newer write was merged into it
// meanwhile, it stays for a later round (P16).
void HintDelivery::Remove(std::shared_ptr<Item> item) {
  HintKey key = item->key;
  keeper_.shelf().Remove(std::move(key), item->digest, [this, item](const absl::StatusOr<bool>& removed) {
    if (removed.ok()) {
      if (!*removed) item->run->Leave(item->stored_at_ms);
      ++keeper_.shelf().figures().delivered;
      if (item->redirected) ++keeper_.shelf().figures().redirected;
      const int64_t age_ms = env_.clock.WallNow().time_since_epoch().count() - item->stored_at_ms;
      if (*removed && age_ms > kOldHintMs) {
        env_.tracer.Event(Severity::kInfo, "OldHintDelivered",
                          {{"target", uint64_t{item->key.target.value()}}, {"age_s", age_ms / 1000}});
      }
      if (env_.tracer.Enabled(Severity::kDebug)) {
        env_.tracer.Event(Severity::kDebug, item->redirected ? "HintRedirected" : "HintDelivered",
                          {{"target", uint64_t{item->key.target.value()}}, {"stays", uint64_t{*removed ? 0u : 1u}}});
      }
    } else if (absl::IsDataLoss(removed.status())) {
      item->run->NoteStuck(item->key.record.partition, removed.status());
    } else {
      item->run->unreachable = true;
    }
    item->run->CloseOne();
  });
}

void HintDelivery::Drop(HintKey key, uint64_t digest, std::shared_ptr<PageRun> run) {
  ++run->open;
  ++keeper_.shelf().figures().dropped;
  env_.tracer.Event(Severity::kInfo, "HintDropped",
                    {{"target", uint64_t{key.target.value()}},
                     {"bucket_id", uint64_t{key.record.bucket.value()}},
                     {"key_hash", Hash64(key.record.key)}});
  keeper_.shelf().Remove(std::move(key), digest, [run](const absl::StatusOr<bool>& removed) {
    if (!removed.ok()) run->unreachable = true;
    run->CloseOne();
  });
}

}  // namespace henge
