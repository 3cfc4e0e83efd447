#include "henge/cache.h"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <stop_token>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/src/impl.h"
#include "core/base/backoff.h"

namespace henge {
inline namespace v0 {
namespace {

// The longest duration that an option may have. The META commands follow Memcached, which reads a longer lifetime as a
// Unix time.
constexpr std::chrono::days kCacheTimeMax{30};
constexpr Millis kFirstCachePause{5};
constexpr Millis kCachePauseMax{200};
constexpr int kRenewalsPerClaim = 3;

bool IsCacheTime(Millis time) { return time.count() >= 0 && time <= kCacheTimeMax; }

bool IsCacheOutage(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status) ||
         absl::StartsWith(status.message(), "OOM");
}

// The reply to META.GET.
struct CachedValue {
  explicit CachedValue(std::vector<RedisValue> reply) {
    reply.resize(3);
    for (const absl::string_view flag : absl::StrSplit(reply[1].text, ' ', absl::SkipEmpty())) {
      flags[flag[0]] = std::string(flag.substr(1));
    }
    if (flags['e'] == "0") value = std::move(reply[2].text);
  }

  std::map<char, std::string> flags;
  std::optional<std::string> value;
};

// Renews this caller's exclusive right to compute `key` until `stop` is requested. Shortly before the waiting callers
// would time out, it lets one of them compute too. From then on it only keeps the key from expiring, and the first
// value to be stored wins.
void RenewClaim(const std::stop_token& stop, const Redis& redis, const std::string& key, const std::string& unchanged,
                const ComputeOptions& options) {
  const auto yields_at = std::chrono::steady_clock::now() + options.wait_timeout - 2 * options.compute_timeout;
  const Millis interval = Millis(options.compute_timeout) / kRenewalsPerClaim;
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any stopped;
  while (!stopped.wait_for(lock, stop, interval, [&stop] { return stop.stop_requested(); })) {
    const bool yields = std::chrono::steady_clock::now() >= yields_at;
    // A failure is ignored, because the next renewal may still be in time.
    redis.Execute({"META.GET", key, unchanged, absl::StrCat("N", options.compute_timeout.count()), yields ? "p" : "u"});
  }
}

absl::StatusOr<std::string> FindOrCompute(const Redis& redis, const std::string& key,
                                          const std::function<absl::StatusOr<std::string>()>& compute,
                                          const ComputeOptions& options) {
  if (!IsCacheTime(options.ttl) || !IsCacheTime(options.refresh_before) || !IsCacheTime(options.compute_timeout) ||
      !IsCacheTime(options.wait_timeout) || options.compute_timeout.count() == 0 ||
      (options.ttl.count() != 0 && options.refresh_before >= options.ttl)) {
    return absl::InvalidArgumentError(
        "give times from 0 to 30 days, a compute_timeout above 0, and a refresh_before below the ttl");
  }
  const auto deadline = std::chrono::steady_clock::now() + options.wait_timeout;
  for (Millis pause = kFirstCachePause;; pause = NextBackoff(pause, kCachePauseMax)) {
    RedisResult read =
        redis.Execute({"META.GET", key, "v", "c", "e", absl::StrCat("N", options.compute_timeout.count()),
                       absl::StrCat("R", options.refresh_before.count())});
    if (!read.ok()) return IsCacheOutage(read.status) ? compute() : read.status;
    CachedValue found(std::move(read.values.front().elements));
    if (found.flags.contains('W')) {
      const std::string unchanged = "C" + found.flags['c'];
      const std::jthread renewal(
          [&](const std::stop_token& stop) { RenewClaim(stop, redis, key, unchanged, options); });
      absl::StatusOr<std::string> fresh = compute();
      const bool stored =
          fresh.ok() &&
          redis.Execute({"META.SET", key, *fresh, unchanged, absl::StrCat("T", options.ttl.count())}).ok();
      // Deleting the key gives up the right to compute it, so that other callers need not wait. If the delete fails
      // too, that right expires by itself.
      if (!stored && !found.value.has_value()) redis.Execute({"META.DELETE", key, unchanged});
      if (fresh.ok() || !found.value.has_value()) return fresh;
    }
    if (found.value.has_value()) return *std::move(found.value);
    if (!found.flags.contains('Z')) return compute();
    const auto now = std::chrono::steady_clock::now();
    if (now >= deadline)
      return absl::DeadlineExceededError("other callers are still computing the value: give a longer wait_timeout");
    std::this_thread::sleep_until(std::min(now + pause, deadline));
  }
}

}  // namespace

absl::StatusOr<std::string> Cache::GetOrCompute(const std::string& key,
                                                const std::function<absl::StatusOr<std::string>()>& compute,
                                                const ComputeOptions& options) const {
  sdk::BlockingOperation operation =
      sdk::ClientParts::Of(redis_.client()).Begin("get_or_compute", redis_.options().bucket);
  if (!operation.is_admitted()) return operation.EndWith(sdk::ClientClosed());
  return operation.EndWith(FindOrCompute(redis_, key, compute, options));
}

absl::Status Cache::Invalidate(const std::string& key, std::chrono::seconds stale_for) const {
  if (!IsCacheTime(stale_for)) return absl::InvalidArgumentError("give a stale_for from 0 to 30 days");
  if (stale_for.count() == 0) return redis_.Execute({"META.DELETE", key}).status;
  return redis_.Execute({"META.DELETE", key, "I", absl::StrCat("T", stale_for.count())}).status;
}

}  // namespace v0
}  // namespace henge
