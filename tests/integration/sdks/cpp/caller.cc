// The caller's locks, watches and calls in the background, and its reports.
#include "tests/integration/sdks/cpp/caller.h"

#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace henge::caller {
namespace {

constexpr size_t kHookedMax = 1000;

}  // namespace

std::vector<std::string> Line::Parts() const { return absl::StrSplit(word, '='); }

std::string Line::Part(size_t index) const {
  const std::vector<std::string> parts = Parts();
  return index < parts.size() ? parts[index] : "";
}

std::string BytesOfHex(const std::string& hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2) bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return bytes;
}

std::string Ending::Text() const {
  if (status.ok()) return "ok";
  if (outcome == Outcome::kApplied) return "error";
  return (outcome == Outcome::kUnknown ? "unknown " : "not-applied ") + absl::StatusCodeToString(status.code());
}

void Reports::Listen(ClientOptions* options) {
  options->log = [this](LogLevel level, std::string_view line) {
    const std::lock_guard lock(mutex_);
    logged_.push_back((level == LogLevel::kWarning ? "warning " : "info ") + std::string(line));
  };
  options->hook = [this](const CallInfo& call) {
    return [this, name = std::string(call.operation) + " " + std::string(call.bucket)](const absl::Status& status) {
      const std::lock_guard lock(mutex_);
      if (hooked_.size() < kHookedMax) hooked_.push_back(name + " " + absl::StatusCodeToString(status.code()));
    };
  };
}

Json Reports::TakeHooked() {
  const std::lock_guard lock(mutex_);
  return std::exchange(hooked_, {});
}

Json Reports::TakeLogged() {
  const std::lock_guard lock(mutex_);
  return std::exchange(logged_, {});
}

void Reports::Expect(int calls) {
  const std::lock_guard lock(mutex_);
  open_ += calls;
}

void Reports::Count(const Ending& ending) {
  const std::lock_guard lock(mutex_);
  ++endings_[ending.Text()];
  if (--open_ == 0) changed_.notify_all();
}

Json Reports::TakeTally(Millis timeout) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [this] { return open_ == 0; });
  endings_["open"] = open_;
  return std::exchange(endings_, {});
}

struct Caller::Watched {
  std::mutex mutex;
  std::condition_variable changed;
  std::map<std::string, std::string> state;
  int changes = 0;
  std::optional<size_t> first;  // The number of keys at the end of the first snapshot.
  absl::Status ended;

  void Take(const WatchUpdate& update) {
    const std::lock_guard lock(mutex);
    if (update.begins_snapshot) state.clear();
    for (const WatchedChange& change : update.changes) {
      ++changes;
      state.erase(change.key);
      if (!change.values.empty()) state[change.key] = change.values.front();
    }
    if (update.ends_snapshot && !first.has_value()) first = state.size();
    changed.notify_all();
  }
};

std::string Caller::Answer(const Line& line) {
  if (line.call == "result") return last_.result.dump();
  if (line.call == "context") return absl::BytesToHexString(context_);
  if (line.call == "message") return message_;
  if (line.call == "hooked") return reports_.TakeHooked().dump();
  if (line.call == "logged") return reports_.TakeLogged().dump();
  if (line.call == "tally") return reports_.TakeTally(line.options.timeout.value_or(Millis())).dump();
  last_ = Call(line);
  context_ = last_.context.value_or(context_);
  if (!last_.status.ok()) message_ = std::string(last_.status.message());
  return last_.Text();
}

Ending Caller::Call(const Line& line) {
  if (std::optional<Ending> ending = CallOnSeveralKeys(client_, line)) return *std::move(ending);
  if (std::optional<Ending> ending = CallOnKeys(client_, line)) return *std::move(ending);
  if (line.call == "lock" || line.call == "campaign") return TakeLock(line);
  if (line.call == "watch") return BeginWatch(line);
  if (line.call == "close") return {client_.Close()};
  if (line.call == "many") {
    BeginMany(line);
    return {};
  }
  if (line.call == "watched") {
    Watched& watched = *watched_.at(line.word);
    const std::lock_guard lock(watched.mutex);
    const Json ended = watched.ended.ok() ? Json() : Json(absl::StatusCodeToString(watched.ended.code()));
    return {.status = {}, .result = {{"state", watched.state}, {"changes", watched.changes}, {"ended", ended}}};
  }
  const std::lock_guard lock(mutex_);
  if (line.call == "held") return {.status = {}, .result = locks_.at(line.word).held()};
  if (line.call == "unlock") return {locks_.at(line.word).Release()};
  return {absl::UnimplementedError(line.call)};
}

Ending Caller::TakeLock(const Line& line) {
  LockOptions options;
  options.bucket = line.options.bucket;
  options.ttl = Millis(std::stoi(line.Part(1)));
  options.wait = line.options.timeout;
  options.value = line.Part(2);
  absl::StatusOr<Lock> taken = line.call == "lock" ? Lock::Acquire(client_, line.Part(0), options)
                                                   : Election(client_, line.Part(0), options).Campaign(line.Part(2));
  if (!taken.ok()) return {taken.status()};
  const std::lock_guard lock(mutex_);
  locks_.insert_or_assign(line.Part(0), *std::move(taken));
  return {};
}

Ending Caller::BeginWatch(const Line& line) {
  const auto watched = watched_[line.Part(0)] = std::make_shared<Watched>();
  const auto take = [watched, pause = Millis(std::stoi(line.Part(1)))](const WatchUpdate& update) {
    watched->Take(update);
    std::this_thread::sleep_for(pause * update.changes.size());
  };
  const auto end = [watched](const absl::Status& why, bool is_final) {
    const std::lock_guard lock(watched->mutex);
    if (is_final) watched->ended = why;
    watched->changed.notify_all();
  };
  watches_.emplace_back(client_, WatchOptions{line.options.bucket, line.Part(0), true}, take, end);
  std::unique_lock lock(watched->mutex);
  watched->changed.wait_for(lock, line.options.timeout.value_or(Millis()),
                            [&watched] { return watched->first.has_value() || !watched->ended.ok(); });
  if (const std::optional<size_t> keys = watched->first) return {.status = {}, .result = *keys};
  return {watched->ended.ok() ? absl::DeadlineExceededError("no first state") : watched->ended};
}

void Caller::BeginMany(const Line& line) {
  const std::vector<std::string> parts = absl::StrSplit(line.word, absl::MaxSplits('/', 3));
  const int count = std::stoi(parts.at(1));
  const int per_second = std::stoi(parts.at(2));
  reports_.Expect(count);
  threads_.emplace_back([this, parts, count, per_second, options = line.options] {
    const auto begun = std::chrono::steady_clock::now();
    std::vector<std::jthread> waiters;
    for (int i = 0; i < count; ++i) {
      if (per_second > 0)
        std::this_thread::sleep_until(begun + i * std::chrono::nanoseconds(Millis(1000)) / per_second);
      const Line one{parts.at(0), options, absl::StrReplaceAll(parts.at(3), {{"#", absl::StrCat(i)}})};
      if (one.call == "lock") {
        waiters.emplace_back([this, one] { reports_.Count(TakeLock(one)); });
      } else {
        Begin(client_, one, [&reports = reports_](const Ending& ending) { reports.Count(ending); });
      }
    }
  });
}

}  // namespace henge::caller
