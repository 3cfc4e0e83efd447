#include "redis/sessions/reserved_channels.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

constexpr size_t kShownChannelBytesMax = 128;

// Redis Sentinel's events without their sign. The sign alone reserves nothing, because applications name channels after
// telephone numbers and negative ids.
// clang-format off
constexpr std::string_view kSentinelEvents[] = {
    "config-update-from", "convert-to-slave", "dup-sentinel", "elected-leader", "fix-slave-config", "monitor",
    "new-epoch", "no-good-slave", "odown", "promoted-slave", "reboot", "redirect-to-master", "replica", "reset-master",
    "role-change", "sdown", "selected-slave", "sentinel", "set", "slave", "switch-master", "tilt", "try-failover",
    "vote-for-leader"};
// clang-format on
constexpr std::string_view kSentinelEventFamilies[] = {"failover-", "replica-", "sentinel-", "slave-"};

// StackExchange.Redis publishes here by itself, to make its other instances ask for the servers' roles again.
constexpr std::string_view kReconfigureChannel = "__Booksleeve_MasterChanged";

// Lettuce and node-redis listen for the first four without a sign. StackExchange.Redis takes the last one for the
// server's notices of maintenance.
constexpr std::string_view kObeyedChannels[] = {"failover-end",  "failover-end-for-timeout", "fix-slave-config",
                                                "switch-master", kReconfigureChannel,        "AzureRedisEvents"};
constexpr std::string_view kServerPrefixes[] = {"__redis__:",  "__sentinel__:", "__keyspace@",
                                                "__keyevent@", "__subkeyspace", "__subkeyevent"};

bool IsSentinelEvent(std::string_view channel) {
  if (!channel.starts_with('+') && !channel.starts_with('-')) return false;
  const std::string_view event = channel.substr(1);
  return std::ranges::count(kSentinelEvents, event) > 0 ||
         std::ranges::any_of(kSentinelEventFamilies, [event](auto family) { return event.starts_with(family); });
}

// Redis's manual tells the subscribers of all key events to use the pattern __key*__:*.
bool PassesForKeyEvent(std::string_view channel) {
  return channel.starts_with("__key") && channel.find("__:") != std::string_view::npos;
}

}  // namespace

bool IsReservedChannel(std::string_view channel) {
  // A subscriber in C gets a longer name through its pattern, and compares it only up to the first zero byte.
  const std::string_view name = channel.substr(0, channel.find('\0'));
  return IsSentinelEvent(name) || PassesForKeyEvent(channel) || std::ranges::count(kObeyedChannels, name) > 0 ||
         std::ranges::any_of(kServerPrefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

void AnswerOnReservedChannel(std::string_view channel, ReplyWriter reply) {
  // An error would reach applications that have done nothing wrong. No role ever changes here, so nobody misses it.
  if (channel == kReconfigureChannel) return reply.Integer(0);
  reply.Error(absl::StrCat("NOPERM only the nodes publish on the channel '",
                           AbslText(channel.substr(0, kShownChannelBytesMax)),
                           "', because clients obey its messages: choose another name"));
}

}  // namespace henge
