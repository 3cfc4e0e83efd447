#include "coordinator/watch/key_tracker.h"

#include <algorithm>
#include <chrono>

#include "coordinator/own_commands/own_commands.h"
#include "core/base/check.h"
#include "core/model/ring/databases.h"
#include "core/model/ring/stored_key.h"

namespace henge {
namespace {

// How long the start of tracking waits for members that don't answer.
constexpr Duration kTrackingBeginTime = std::chrono::milliseconds(200);
constexpr size_t kTrackedKeyBytes = 256;
constexpr size_t kTrackedReaderBytes = 48;
// A key with a longer TTL is invalidated after this time, so that its client reads it again.
constexpr int64_t kTrackedTtlMsMax = 86'400'000;

}  // namespace

void KeyTracker::Begin(uint64_t id, TrackingClient client, int database, Closure ready) {
  clients_[id] = std::move(client);
  metrics_.clients = clients_.size();
  Follow(id, database).waiting.emplace(id, std::move(ready));
  Release(database, /*timed_out=*/false);
  env_.executor.RunAt(env_.clock.Now() + kTrackingBeginTime,
                      [this, database] { Release(database, /*timed_out=*/true); });
}

void KeyTracker::Release(int number, bool timed_out) {
  const auto found = databases_.find(number);
  const auto is_tried = [](const auto& feed) { return feed.second->tried(); };
  if (found == databases_.end() || !(timed_out || std::ranges::all_of(found->second.feeds, is_tried))) return;
  for (auto& [id, ready] : std::exchange(found->second.waiting, {})) ready();
}

void KeyTracker::End(uint64_t id) {
  clients_.erase(id);
  metrics_.clients = clients_.size();
  for (auto& [number, database] : databases_) {
    database.clients.erase(id);
    database.with_prefixes.erase(id);
    if (!database.clients.empty()) continue;
    for (const auto& [member, feed] : database.feeds) feed->End();
    OnGap(number);
  }
  std::erase_if(databases_, [](const auto& one) { return one.second.clients.empty(); });
}

KeyTracker::Database& KeyTracker::Follow(uint64_t id, int database) {
  const auto [known, is_new] = databases_.try_emplace(database);
  if (is_new) Subscribe(database, known->second);
  known->second.clients.insert(id);
  if (!clients_.at(id).prefixes.empty()) known->second.with_prefixes.insert(id);
  return known->second;
}

void KeyTracker::UpdateRing(RingPtr ring) {
  ring_ = std::move(ring);
  for (auto& [number, database] : databases_) Subscribe(number, database);
}

void KeyTracker::Subscribe(int number, Database& database) {
  const Bucket* const bucket = FindDatabase(ring_->state(), number);
  const BucketId id = bucket == nullptr ? BucketId() : bucket->id;
  const bool is_another = std::exchange(database.bucket, id) != id;
  const auto ends = [&](const auto& feed) { return is_another || ring_->state().FindMember(feed.first) == nullptr; };
  for (const auto& feed : database.feeds) {
    if (ends(feed)) feed.second->End();
  }
  if (std::erase_if(database.feeds, ends) > 0) OnGap(number);
  const SignalFeed::Listener listener{[this, number](const std::vector<std::string>& keys) { OnSignals(number, keys); },
                                      [this, number] { OnGap(number); }};
  for (const MemberId member : ring_->state().MemberIds()) {
    if (bucket == nullptr || database.feeds.contains(member)) continue;
    database.feeds[member] = std::make_shared<SignalFeed>(env_, members_, member, WatchScope{id, true, ""}, listener);
    database.feeds[member]->Poll();
  }
}

void KeyTracker::OnSignals(int number, const std::vector<std::string>& stored) {
  const Bucket& bucket = *FindDatabase(ring_->state(), number);
  std::vector<std::string> keys;
  keys.reserve(stored.size());
  for (const std::string& key : stored) keys.emplace_back(ClientKey(bucket, key));
  Invalidate(number, keys);
}

// Tells the database's clients to drop all cached keys, because changes may have been missed. A client whose Begin() is
// still waiting has cached nothing, so it is skipped, unless the tracker has recorded a read in this database.
void KeyTracker::OnGap(int number) {
  bool any_read = false;
  for (auto key = keys_.lower_bound({number, ""}); key != keys_.end() && key->first.first == number; any_read = true) {
    key = Forget(key);
  }
  const Database& database = databases_.at(number);
  for (const uint64_t id : database.clients) {
    if (any_read || !database.waiting.contains(id)) clients_.at(id).invalidate(number, {});
  }
  Release(number, /*timed_out=*/false);
}

void KeyTracker::Invalidate(int number, const std::vector<std::string>& keys) {
  std::map<uint64_t, std::vector<std::string>> of_client;
  for (const std::string& key : keys) {
    for (const uint64_t id : databases_.at(number).with_prefixes) {
      const auto begins = [&key](const std::string& prefix) { return key.starts_with(prefix); };
      if (std::ranges::any_of(clients_.at(id).prefixes, begins)) of_client[id].push_back(key);
    }
    const auto tracked = keys_.find({number, key});
    if (tracked == keys_.end()) continue;
    for (const uint64_t id : tracked->second.readers) of_client[id].push_back(key);
    Forget(tracked);
  }
  for (auto& [id, own] : of_client) {
    if (const auto client = clients_.find(id); client != clients_.end())
      client->second.invalidate(number, std::move(own));
  }
}

KeyTracker::Keys::iterator KeyTracker::Forget(Keys::iterator key) {
  HENGE_CHECK(key != keys_.end());
  if (key->second.expiry.has_value()) env_.executor.Cancel(*key->second.expiry);
  bytes_ -= kTrackedKeyBytes + key->first.second.size() + kTrackedReaderBytes * key->second.readers.size();
  metrics_.keys = keys_.size() - 1;
  return keys_.erase(key);
}

void KeyTracker::Track(uint64_t id, int database, const std::vector<std::string>& reads,
                       const std::vector<std::string>& writes) {
  const bool has_prefixes = Follow(id, database).with_prefixes.contains(id);
  const uint64_t question = ++questions_;
  std::vector<std::string> fresh;
  for (const std::string& key : reads) {
    const auto [tracked, is_new] = keys_.try_emplace({database, key}, Tracked{.number = question});
    if (is_new) bytes_ += kTrackedKeyBytes + fresh.emplace_back(key).size();
    if (!has_prefixes && tracked->second.readers.insert(id).second) bytes_ += kTrackedReaderBytes;
  }
  metrics_.keys = keys_.size();
  std::vector<std::string> own;
  for (const std::string& key : writes) {
    const auto tracked = keys_.find({database, key});
    if (tracked == keys_.end()) continue;
    if (has_prefixes || tracked->second.readers.contains(id)) own.push_back(key);
    bytes_ -= kTrackedReaderBytes * tracked->second.readers.erase(id);
  }
  if (!own.empty()) clients_.at(id).invalidate(database, std::move(own));
  while (bytes_ > kTrackedBytesMax) {
    HENGE_CHECK(!keys_.empty());
    const auto next = keys_.upper_bound(last_evicted_);
    last_evicted_ = (next == keys_.end() ? keys_.begin() : next)->first;
    Invalidate(last_evicted_.first, {last_evicted_.second});
  }
  if (!fresh.empty()) tasks_.Spawn(TimeExpiries(database, std::move(fresh), question));
}

Task<void> KeyTracker::TimeExpiries(int database, std::vector<std::string> keys, uint64_t question) {
  const MonotonicTime asked = env_.clock.Now();
  Task<std::vector<int64_t>> asking = ReadTtls(&dispatcher_, database, keys);
  const std::vector<int64_t> ttls = co_await asking;
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto tracked = keys_.find({database, keys[i]});
    if (ttls[i] < 0 || tracked == keys_.end() || tracked->second.number != question) continue;
    // The timer may capture the iterator, because Forget() cancels the timer before it erases the key.
    const std::chrono::milliseconds left(std::min(ttls[i], kTrackedTtlMsMax));
    tracked->second.expiry = env_.executor.RunAt(
        asked + left, [this, tracked] { Invalidate(tracked->first.first, std::vector(1, tracked->first.second)); });
  }
}

}  // namespace henge
