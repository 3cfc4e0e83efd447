#include "sequencer/linearizable/register_job.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/hash.h"
#include "redis/reply_writer.h"

namespace henge {
namespace {

// A Keyspace of one key. Writes go to a copy of the key's state, so an aborted job changes nothing.
class RegisterKeyspace final : public Keyspace {
 public:
  RegisterKeyspace(std::string_view key, const JobDatabase& database, const CommandContext& context,
                   SubscriberCountsPtr subscribers, const KeyState& state)
      : key_(key), database_(database), context_(context), subscribers_(std::move(subscribers)), state_(&state) {}

  int64_t now_ms() const override { return context_.now.wall_ms; }
  uint64_t Random() override { return Hash64(key_, context_.version + ++draws_); }
  const JobDatabase& database() const override { return database_; }
  bool Select(int number) override { return number == database_.number; }

  KeyType TypeOf(std::string_view key) override { return Exists(key) ? KeyType::kString : KeyType::kNone; }
  void Delete(std::string_view key) override {
    if (Exists(key)) Change().DropValue();
  }
  int64_t ExpiresAt(std::string_view key) override {
    return Exists(key) && state_->ends_ms != 0 ? now_ms() + state_->ends_ms - context_.now.running_ms : 0;
  }
  void SetExpiry(std::string_view key, int64_t expires_at_ms) override {
    if (!Exists(key)) return;
    if (expires_at_ms != 0 && expires_at_ms <= now_ms()) return Delete(key);
    if (state_->holder != 0) return Abort("ERR the key is a lock, whose TTL only its holder renews");
    if (expires_at_ms - now_ms() > static_cast<int64_t>(kTtlMsMax)) return Abort("ERR the TTL is over 100 years");
    Change().expires_at_ms = expires_at_ms;
    Change().ends_ms = expires_at_ms == 0 ? 0 : context_.now.running_ms + expires_at_ms - now_ms();
  }
  int64_t VersionOf(std::string_view key) override {
    return Exists(key) ? static_cast<int64_t>(Hash64(absl::StrCat(state_->expires_at_ms), state_->version) >> 1 | 1)
                       : 0;
  }
  bool HasChanged(std::string_view key, int64_t version) override { return VersionOf(key) != version; }
  std::vector<std::string> AllKeys() override {
    RefuseOtherKeys();
    return {};
  }

  std::string_view Text(std::string_view key) override { return Exists(key) ? state_->value : std::string_view(); }
  void SetText(std::string_view key, std::string text) override {
    const bool is_new = !Exists(key);
    if (const absl::Status fits = CheckValue(text); !fits.ok()) Abort(absl::StrCat("ERR ", fits.message()));
    if (aborted()) return;
    Change().value = std::move(text);
    Change().version = context_.version;
    Change().holder = 0;
    if (is_new && context_.bucket_ttl_ms != 0) SetExpiry(key, now_ms() + static_cast<int64_t>(context_.bucket_ttl_ms));
  }
  void SetBits(std::string_view key, std::string text) override { SetText(key, std::move(text)); }
  void Add(std::string_view key, int64_t delta) override {
    int64_t number = 0;
    if (!Exists(key) || absl::SimpleAtoi(state_->value, &number)) SetText(key, absl::StrCat(number + delta));
  }

  void Publish(ChannelMessage message) override {
    message_bytes_ += sizeof(message) + message.channel.size() + message.payload.size();
    if (message_bytes_ > kValueBytesMax)
      return Abort("ERR a script of a linearizable bucket may publish at most 1 MiB");
    messages.push_back(std::move(message));
  }
  SubscriberCountsPtr Subscribers() override { return subscribers_; }
  void Abort(std::string text) override {
    if (!aborted()) error = std::move(text);
  }
  bool aborted() const override { return error.has_value(); }

  std::optional<KeyState> changed;
  std::vector<ChannelMessage> messages;
  std::optional<std::string> error;

 private:
  void RefuseOtherKeys() { Abort("CROSSSLOT a command, transaction or script takes one key of a linearizable bucket"); }
  bool Exists(std::string_view key) {
    if (key != key_) RefuseOtherKeys();
    return key == key_ && state_->has_value();
  }
  KeyState& Change() {
    if (!changed.has_value()) state_ = &changed.emplace(*state_);
    return *changed;
  }

  const std::string_view key_;
  const JobDatabase& database_;
  const CommandContext& context_;
  const SubscriberCountsPtr subscribers_;
  const KeyState* state_;
  uint64_t draws_ = 0;
  size_t message_bytes_ = 0;
};

}  // namespace

RegisterRun RunRegisterJob(const SequencedRequest& request, const CommandContext& context, CommandRunner& runner,
                           SubscriberCountsPtr subscribers, const KeyState& state) {
  const CommandJob& job = request.job;
  if (!job.transaction && job.commands.empty()) {
    return {{{.status = absl::InvalidArgumentError("there is no command"), .outcome = MutationOutcome::kNotApplied}}};
  }
  HENGE_CHECK(!job.databases.empty());
  RegisterKeyspace keys(request.request.key, job.databases[0], context, std::move(subscribers), state);
  CommandResult result;
  if (job.transaction) {
    runner.RunTransaction(job, keys, &result.job_reply);
  } else {
    runner.Run(job.commands[0], keys, job.protocol, &result.job_reply);
  }
  if (keys.aborted()) {
    result.job_reply = ErrorReply(*keys.error);
    return {std::move(result)};
  }
  result.changed = keys.changed.has_value();
  return {std::move(result), std::move(keys.changed), std::move(keys.messages)};
}

}  // namespace henge
