// The pub/sub commands for scripts and the SDKs. A message is sent only after the script or command has finished. So
// PUBLISH takes the number of receivers for its reply from a snapshot of the cluster's subscriptions.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "redis/command_table.h"
#include "redis/glob.h"
#include "redis/sessions/reserved_channels.h"

namespace henge {
namespace {

int64_t CountPatternSubscribers(CommandCall& call, const SubscriberCounts& counts, const std::string& channel) {
  int64_t receivers = 0;
  int64_t steps = 0;
  counts.ForEach(ChannelKind::kPattern, [&](const std::string& pattern, uint32_t subscribers) {
    Glob glob(pattern);
    if (glob.Matches(channel)) receivers += subscribers;
    steps += glob.steps();
    return steps <= kChannelMatchStepsMax;
  });
  call.Spend(static_cast<uint64_t>(steps));
  return receivers;
}

template <bool Sharded>
void RunPublish(CommandCall& call) {
  const std::string& channel = call.words[1];
  if (IsReservedChannel(channel)) return AnswerOnReservedChannel(channel, call.reply);
  call.keys.Publish({.channel = channel, .payload = call.words[2], .sharded = Sharded});
  const SubscriberCountsPtr counts = call.keys.Subscribers();
  if (Sharded) return call.reply.Integer(counts->Of(ChannelKind::kSharded, channel));
  call.reply.Integer(counts->Of(ChannelKind::kPlain, channel) + CountPatternSubscribers(call, *counts, channel));
}

void ReplySubscriberCounts(CommandCall& call, ChannelKind kind) {
  const SubscriberCountsPtr counts = call.keys.Subscribers();
  const auto names = std::span(call.words).subspan(2);
  call.reply.Array(2 * names.size());
  for (const std::string& name : names) {
    call.reply.Bulk(name);
    call.reply.Integer(counts->Of(kind, name));
  }
}

void ReplyChannelNames(CommandCall& call, ChannelKind kind) {
  if (call.words.size() > 3) return call.reply.Error(WrongArity("pubsub|" + absl::AsciiStrToLower(call.words[1])));
  const SubscriberCountsPtr counts = call.keys.Subscribers();
  const bool has_pattern = call.words.size() == 3;
  Glob glob(call.words.back());
  std::vector<std::string_view> names;
  counts->ForEach(kind, [&](const std::string& name, uint32_t) {
    const int64_t steps_before = glob.steps();
    if (!has_pattern || glob.Matches(name)) names.emplace_back(name);
    return call.Spend(kStepsOfElement + StepsToCopy(name.size()) + static_cast<uint64_t>(glob.steps() - steps_before));
  });
  if (call.keys.aborted()) return;
  if (glob.too_costly()) return call.reply.Error(kGlobTooCostly);
  std::ranges::sort(names);
  call.reply.Array(names.size());
  for (const std::string_view name : names) call.reply.Bulk(name);
}

void RunPubsub(CommandCall& call) {
  const std::string& question = call.words[1];
  if (IsWord(question, "numsub")) return ReplySubscriberCounts(call, ChannelKind::kPlain);
  if (IsWord(question, "shardnumsub")) return ReplySubscriberCounts(call, ChannelKind::kSharded);
  if (IsWord(question, "channels")) return ReplyChannelNames(call, ChannelKind::kPlain);
  if (IsWord(question, "shardchannels")) return ReplyChannelNames(call, ChannelKind::kSharded);
  if (!IsWord(question, "numpat")) return call.reply.Error(UnknownSubcommand(call.words));
  if (call.words.size() > 2) return call.reply.Error(WrongArity("pubsub|numpat"));
  call.reply.Integer(static_cast<int64_t>(call.keys.Subscribers()->names(ChannelKind::kPattern)));
}

constexpr CommandRow kPublishRows[] = {
    {{"publish", 3, "pubsub loading stale fast", kNoKeys, Role::kWrite, "channel message",
      "Sends a message to a channel."},
     RunPublish<false>},
    {{"spublish", 3, "pubsub loading stale fast", kNoKeys, Role::kWrite, "channel message",
      "Sends a message to a shard channel."},
     RunPublish<true>},
    {{"pubsub", -2, "pubsub loading stale", kNoKeys, Role::kRead, "subcommand [argument ...]",
      "Counts or lists the subscriptions on all nodes."},
     RunPubsub},
};

}  // namespace

std::span<const CommandRow> PublishRows() { return kPublishRows; }

}  // namespace henge
