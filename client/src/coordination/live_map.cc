// Implements LiveMap, which a watch keeps current. When the watch sends a new snapshot, the user hears only of the keys
// that differ from the map.
#include <condition_variable>
#include <mutex>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/src/impl.h"
#include "core/base/status_macros.h"
#include "henge/watch.h"

namespace henge {
inline namespace v0 {

class LiveMap::Keys {
 public:
  // Applies `update`, and returns the changes that actually altered the map.
  std::vector<WatchedChange> Take(WatchUpdate update) {
    const std::lock_guard lock(mutex_);
    std::vector<WatchedChange> changes;
    if (update.begins_snapshot) {
      for (const auto& [key, state] : keys_) unnamed_.insert(key);
    }
    for (WatchedChange& change : update.changes) {
      unnamed_.erase(change.key);
      if (Apply(change)) changes.push_back(std::move(change));
    }
    if (!update.ends_snapshot) return changes;
    for (const std::string& key : std::exchange(unnamed_, {})) Apply(changes.emplace_back(WatchedChange{.key = key}));
    status_ = absl::OkStatus();
    return changes;
  }

  void NoteBreak(const absl::Status& why) {
    const std::lock_guard lock(mutex_);
    status_ = why;
  }

  // Wakes AwaitFirst(), because the first snapshot is complete or has failed for good.
  void Settle() {
    const std::lock_guard lock(mutex_);
    if (!first_.has_value()) first_ = status_;
    settled_.notify_all();
  }

  absl::Status AwaitFirst(sdk::SteadyTime deadline) {
    std::unique_lock lock(mutex_);
    if (settled_.wait_until(lock, deadline, [this] { return first_.has_value(); })) return *first_;
    return absl::DeadlineExceededError(absl::StrCat("the snapshot did not come in time: ", status_.message()));
  }

  template <class Read>
  auto With(Read read) const {
    const std::lock_guard lock(mutex_);
    return read(keys_, status_);
  }

 private:
  bool Apply(const WatchedChange& change) {
    if (change.values.empty()) return keys_.erase(change.key) > 0;
    WatchedChange& known = keys_[change.key];
    return std::exchange(known, change) != change;
  }

  mutable std::mutex mutex_;
  std::condition_variable settled_;
  // Protected by mutex_:
  std::map<std::string, WatchedChange, std::less<>> keys_;
  // The keys of the map that the snapshot in progress has not listed yet. Those left at its end were deleted.
  std::set<std::string> unnamed_;
  absl::Status status_ = absl::UnavailableError("a large one needs a longer timeout");
  std::optional<absl::Status> first_;
};

absl::StatusOr<LiveMap> LiveMap::Open(Client client, WatchOptions options, ChangeFunction on_change,
                                      Watch::BreakFunction on_break, std::optional<Millis> timeout) {
  HENGE_RETURN_IF_ERROR(sdk::ClientParts::Of(client).CheckMayBlock());
  const sdk::SteadyTime deadline = sdk::ClientParts::Of(client).DeadlineOf(timeout);
  auto keys = std::make_shared<Keys>();
  const auto take = [keys, on_change = std::move(on_change)](WatchUpdate update) {
    const bool is_whole = update.ends_snapshot;
    const std::vector<WatchedChange> changes = keys->Take(std::move(update));
    for (size_t i = 0; on_change != nullptr && i < changes.size(); ++i) on_change(changes[i]);
    if (is_whole) keys->Settle();
  };
  const auto note = [keys, on_break = std::move(on_break)](const absl::Status& why, bool is_final) {
    keys->NoteBreak(why);
    if (on_break != nullptr) on_break(why, is_final);
    if (is_final) keys->Settle();
  };
  Watch watch(std::move(client), std::move(options), take, note);
  HENGE_RETURN_IF_ERROR(keys->AwaitFirst(deadline));
  return LiveMap(std::move(keys), std::move(watch));
}

std::optional<std::string> LiveMap::Get(std::string_view key) const {
  return keys_->With([key](const auto& keys, const absl::Status&) {
    const auto found = keys.find(key);
    return found == keys.end() ? std::nullopt : std::optional(found->second.values.front());
  });
}

std::map<std::string, std::string> LiveMap::All() const {
  return keys_->With([](const auto& keys, const absl::Status&) {
    std::map<std::string, std::string> all;
    for (const auto& [key, state] : keys) all.emplace_hint(all.end(), key, state.values.front());
    return all;
  });
}

absl::Status LiveMap::status() const {
  return keys_->With([](const auto&, const absl::Status& status) { return status; });
}

}  // namespace v0
}  // namespace henge
