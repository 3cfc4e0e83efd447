#include "node/server/listeners/unread_replies.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>
#include <vector>

namespace henge {
namespace {

// A client that reads no frame for so long loses its call, if others wait for its room.
constexpr Duration kStalledReaderTime = std::chrono::milliseconds(500);

}  // namespace

UnreadReplies::Call::Call(UnreadReplies& all, EndFn end) : all_(all), end_(std::move(end)) {
  std::lock_guard lock(all_.mutex_);
  all_.calls_.insert(this);
}

UnreadReplies::Call::~Call() {
  Over();
  all_.bytes_.fetch_sub(bytes_.load(std::memory_order_relaxed), std::memory_order_relaxed);
}

void UnreadReplies::Call::Over() {
  std::lock_guard lock(all_.mutex_);
  all_.calls_.erase(this);
}

void UnreadReplies::Call::Change(int64_t bytes) {
  const uint64_t now = all_.changes_.fetch_add(1, std::memory_order_relaxed);
  const int64_t before = bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (bytes < 0 || before == 0) since_.store(now, std::memory_order_relaxed);
  all_.bytes_.fetch_add(bytes, std::memory_order_relaxed);
}

size_t UnreadReplies::reservable() const {
  return static_cast<size_t>(std::max<int64_t>(Left() - bytes_max_ / 4 - reserved_.load(std::memory_order_relaxed), 0));
}

// Shards that reserve at the same instant may each take the last room. The quarter that is kept free covers that.
ReplyOutlet::Room UnreadReplies::Reserve(size_t bytes, MonotonicTime now) {
  // Siblings from several nodes may make a record larger than any limit.
  if (reservable() < std::min(bytes, static_cast<size_t>(bytes_max_ / 2))) {
    if (now >= looks_at_.load(std::memory_order_relaxed)) EndStalled(now);
    return Room::kLater;
  }
  reserved_.fetch_add(static_cast<int64_t>(bytes), std::memory_order_relaxed);
  return Room::kReserved;
}

void UnreadReplies::EndStalled(MonotonicTime now) {
  std::lock_guard lock(mutex_);
  if (now < looks_at_.load(std::memory_order_relaxed)) return;
  looks_at_.store(now + kStalledReaderTime, std::memory_order_relaxed);
  EndUntilFree(bytes_max_ / 4 * 3, std::exchange(changes_at_look_, changes_.load(std::memory_order_relaxed)));
}

void UnreadReplies::EndSome() {
  std::lock_guard lock(mutex_);
  EndUntilFree(bytes_max_ / 4, changes_.load(std::memory_order_relaxed));
}

void UnreadReplies::EndUntilFree(int64_t free_bytes, uint64_t since) {
  const uint64_t now = changes_.load(std::memory_order_relaxed);
  int64_t excess = free_bytes - Left();
  std::vector<std::tuple<bool, double, Call*>> held;  // whether it is not spared, and bytes times changes
  for (Call* call : calls_) {
    const int64_t bytes = call->bytes_.load(std::memory_order_relaxed);
    const uint64_t read_at = call->since_.load(std::memory_order_relaxed);
    if (call->ended_) {
      excess -= bytes;  // soon free
    } else if (bytes > 0 && read_at < since && call->end_ != nullptr) {
      held.emplace_back(!call->spared_.load(std::memory_order_relaxed),
                        static_cast<double>(bytes) * static_cast<double>(now - read_at), call);
    }
  }
  std::sort(held.rbegin(), held.rend());
  for (const auto& [goes_first, weight, call] : held) {
    if (excess <= 0) return;
    excess -= call->bytes_.load(std::memory_order_relaxed);
    call->ended_ = true;
    ++figures_.ended;
    call->end_(absl::ResourceExhaustedError(
        "the clients of this node leave too many replies unread, and this call has held the most for the longest time: "
        "read replies as they come, or ask for less at once"));
  }
}

}  // namespace henge
