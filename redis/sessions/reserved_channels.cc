#include "redis/sessions/reserved_channels.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

constexpr size_t kShownChannelBytesMax = 128;

// Redis Sentinel's events, without their leading + or -. Not every name with such a sign is reserved, because
// applications name channels after telephone numbers and negative ids.
// clang-format off
constexpr std::string_view kSentinelEvents[] = {
    "config-update-from", "convert-to-slave", "dup-sentinel", "elected-leader", "fix-slave-config", "monitor",
    "new-epoch", "no-good-slave", "odown", "promoted-slave", "reboot", "redirect-to-master", "replica", "reset-master",
    "role-change", "sdown", "selected-slave", "sentinel", "set", "slave", "switch-master", "tilt", "try-failover",
    "vote-for-leader"};
// clang-format on
constexpr std::string_view kSentinelEventFamilies[] = {"failover-", "replica-", "sentinel-", "slave-"};

// StackExchange.Redis itself publishes on this channel, to make its other instances query the servers' roles again.
constexpr std::string_view kReconfigureChannel = "__Booksleeve_MasterChanged";

// Lettuce and node-redis listen on the first four channels, whose names lack Sentinel's leading + or -.
// StackExchange.Redis treats messages on the last channel as the server's maintenance notices.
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

// Returns whether the channel matches __key*__:*, the pattern that Redis's manual recommends for all key events.
bool PassesForKeyEvent(std::string_view channel) {
  return channel.starts_with("__key") && channel.find("__:") != std::string_view::npos;
}

}  // namespace

bool IsReservedChannel(std::string_view channel) {
  // A client written in C may receive the channel through a pattern subscription, and compare its name only up to the
  // first NUL. So check that prefix.
  const std::string_view name = channel.substr(0, channel.find('\0'));
  return IsSentinelEvent(name) || PassesForKeyEvent(channel) || std::ranges::count(kObeyedChannels, name) > 0 ||
         std::ranges::any_of(kServerPrefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

void AnswerOnReservedChannel(std::string_view channel, ReplyWriter reply) {
  // Drop this message silently, because an error would reach applications that did nothing wrong. Nobody misses the
  // message: a node's role never changes.
  if (channel == kReconfigureChannel) return reply.Integer(0);
  reply.Error(absl::StrCat("NOPERM only the nodes publish on the channel '",
                           AbslText(channel.substr(0, kShownChannelBytesMax)),
                           "', because clients obey its messages: choose another name"));
}

}  // namespace henge
