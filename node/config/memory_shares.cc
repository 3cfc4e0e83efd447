#include "node/config/memory_shares.h"

#include <algorithm>

namespace henge {
namespace {

constexpr uint64_t kShare = 16;  // each kind gets one part in so many
constexpr uint64_t kNetworkShare = 4;
constexpr uint64_t kQueueShare = 32;
constexpr int64_t kMebibyte = 1 << 20;
constexpr int64_t kCacheBytesMax = 4096 * kMebibyte;
constexpr int64_t kNetworkBytesMax = 256 * kMebibyte;
constexpr int64_t kWriteBufferBytesMax = 64 * kMebibyte;

int64_t Bounded(uint64_t bytes, int64_t least, int64_t most) {
  return std::clamp(static_cast<int64_t>(bytes) / kMebibyte * kMebibyte, least, std::max(least, most));
}

}  // namespace

int64_t FitCache(const NodeConfig& config, int64_t least) {
  return Bounded(config.memory_bytes / kShare, least, kCacheBytesMax);
}

int64_t FitNetwork(const NodeConfig& config, int64_t least) {
  return Bounded(config.memory_bytes / kNetworkShare, least, kNetworkBytesMax);
}

int64_t FitCollections(const NodeConfig& config, int64_t least) {
  constexpr uint64_t kCollectionShare = 4;
  return Bounded(config.memory_bytes / kCollectionShare, least, INT64_MAX);
}

int64_t FitWriteBuffer(const NodeConfig& config, int64_t least) {
  const uint64_t all = std::min(config.memory_bytes / kShare, config.store.free_bytes_for_writes);
  return Bounded(all / static_cast<uint64_t>(config.store.write_buffers_max), least, kWriteBufferBytesMax);
}

int64_t FitLargeCommands(const NodeConfig& config, int64_t /*usual*/) {
  constexpr uint64_t kLargeCommandsShare = 16;
  return Bounded(config.memory_bytes / kLargeCommandsShare, static_cast<int64_t>(2 * kJobBytesMax), INT64_MAX);
}

int64_t FitCommand(const NodeConfig& config, int64_t most) {
  constexpr uint64_t kCommandShare = 32;
  return Bounded(config.memory_bytes / kCommandShare, static_cast<int64_t>(kJobBytesMax), most);
}

int64_t FitSubscriptions(const NodeConfig& config, int64_t usual) {
  constexpr uint64_t kSubscriptionShare = 128;
  constexpr int64_t kSubscriptionBytesMax = 2048 * kMebibyte;
  const int64_t least = Bounded(config.memory_bytes / kShare, kMebibyte, usual);
  return Bounded(config.memory_bytes / kSubscriptionShare, least, kSubscriptionBytesMax);
}

int64_t FitQueue(const NodeConfig& config, int64_t most) {
  return Bounded(config.memory_bytes / kQueueShare, most / 4, most);
}

}  // namespace henge
