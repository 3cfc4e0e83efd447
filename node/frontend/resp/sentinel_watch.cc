#include "node/frontend/resp/sentinel_watch.h"

#include <chrono>

#include "platform/net/host_port.h"

namespace henge {
namespace {

constexpr Duration kSentinelLookPause = std::chrono::milliseconds(500);
// Clients choose the names.
constexpr size_t kSentinelNamesMax = 64;
constexpr size_t kSentinelNameBytesMax = 256;

}  // namespace

void SentinelWatch::NoteAnswer(const std::string& name, const std::string& address) {
  if (names_.size() < kSentinelNamesMax && name.size() <= kSentinelNameBytesMax) names_.insert(name);
  Announce(address);
}

void SentinelWatch::Begin() {
  if (!std::exchange(looking_, true)) Look();
}

void SentinelWatch::Look() {
  slots_.Find([this](const SlotMapPtr& map) {
    if (service_.Check().ok()) Announce(map->addresses.at(SentinelMasterOf(*map)).plain);
    node_.executor(0).RunAt(clock_.Now() + kSentinelLookPause, [this] {
      const auto go_on = [this](const std::vector<int64_t>& subscribers) {
        looking_ = subscribers.front() > 0;
        if (looking_) Look();
      };
      node_.channels().Count(ChannelKind::kPlain, {kSwitchMasterChannel}, go_on, ChannelScope::kNode);
    });
  });
}

// By way of the loop, since the hub may be the caller.
void SentinelWatch::Announce(const std::string& address) {
  const std::string before = std::exchange(master_, address);
  if (before.empty() || before == address) return;
  node_.executor(0).Post([this, from = SplitHostPort(before), to = SplitHostPort(address)] {
    for (const std::string& name : names_) {
      node_.channels().PublishHere(
          {kSwitchMasterChannel, absl::StrCat(name, " ", from.host, " ", from.port, " ", to.host, " ", to.port)});
    }
  });
}

}  // namespace henge
