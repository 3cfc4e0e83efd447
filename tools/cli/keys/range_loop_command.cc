#include "tools/cli/keys/range_loop_command.h"

#include <chrono>
#include <future>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tools/cli/common/on_interrupt.h"
#include "tools/cli/output/json.h"
#include "tools/cli/transfer/record_walk.h"

namespace henge::cli {
namespace {

// After a signal the current step gets so long to end, and then the report gets as long.
constexpr std::chrono::seconds kRangeStopTime{2};

// Lets a signal end the loop of a client, and keeps the process alive until the command has said how far it has come.
class RangeStopper {
 public:
  ~RangeStopper() { reported_.set_value(); }

  // Returns false if the signal has come already.
  bool Guard(const Client& client) {
    const std::lock_guard lock(mutex_);
    client_ = client;
    return !is_stopped_;
  }

 private:
  void Stop() {
    std::unique_lock lock(mutex_);
    is_stopped_ = true;
    std::optional<Client> client = client_;
    lock.unlock();
    if (!client.has_value()) return;
    client->Close(kRangeStopTime).IgnoreError();  // discarded: this is no IO thread
    reported_.get_future().wait_for(kRangeStopTime);
  }

  std::mutex mutex_;
  std::optional<Client> client_;  // guarded by mutex_
  bool is_stopped_ = false;       // likewise
  std::promise<void> reported_;
  OnInterrupt on_interrupt_{[this] { Stop(); }};  // comes last, since its thread uses the others
};

std::string SoManyKeys(uint64_t count) { return absl::StrCat(count, count == 1 ? " key" : " keys"); }

Json RangeCountJson(const std::string& bucket, RangeWork work, const std::string& prefix, const RangeCount& result) {
  Json json = result.ok() ? Json{{"ok", true}} : FailureJson(result.status);
  json["bucket"] = bucket;
  SetBytes(json, "prefix", prefix);
  json["count"] = result.count;
  json["exact"] = result.exact;
  if (work == RangeWork::kDelete) json["outcome"] = NameOfOutcome(result.outcome);
  json["partial"] = result.facts.partial;
  return json;
}

ExitCode ReportRangeLoop(Context& context, RangeWork work, const std::string& prefix, RangeCount result) {
  const bool deletes = work == RangeWork::kDelete;
  const bool interrupted = absl::IsCancelled(result.status);
  if (interrupted) result.status = absl::CancelledError("interrupted before the end of the range");
  const bool has_begun = result.count > 0 || result.outcome == Outcome::kUnknown || interrupted;
  const std::string token = EncodePosition({.cursor = result.cursor, .last_key = std::nullopt});
  if (context.output() == Output::kJson) {
    Json json = RangeCountJson(context.flags().bucket, work, prefix, result);
    if (!result.ok()) json["cursor"] = token;
    context.out() << PrettyJson(json) << '\n';
  } else if (deletes && (result.ok() || result.count > 0)) {
    context.out() << (result.exact ? "deleted " : "deleted at least ") << SoManyKeys(result.count) << '\n';
  } else if (result.ok()) {
    context.out() << result.count << '\n';
  }
  SayIfRangeIsPartial(context, result.facts, deletes ? "some keys may be left" : "the count may be wrong");
  if (result.ok()) return ExitCode::kOk;
  const ExitCode code = context.Fail(result.status);
  if (!has_begun) return code;
  const std::string how = result.cursor.empty() ? "run the command again" : "go on with --cursor " + token;
  if (deletes) context.Say(result.exact ? how : "further keys may be deleted already; " + how);
  if (!deletes) context.Say(absl::StrCat("counted ", SoManyKeys(result.count), " so far; for the rest, ", how));
  return code;
}

}  // namespace

void SayIfRangeIsPartial(Context& context, const Facts& facts, const std::string& consequence) {
  if (!facts.partial) return;
  context.Say(facts.typed ? "an owner has answered without a majority: " + consequence
                          : absl::StrCat("only ", facts.primaries, " of the ", facts.needed,
                                         " owners that the range asks for answered: ", consequence));
}

ExitCode RunRangeLoop(Context& context, RangeWork work, const std::string& prefix, RangeLoopOptions bounds) {
  RangeStopper stopper;  // before the client's threads, which must not take the signal
  const absl::StatusOr<Client> client = context.Connect();
  if (!client.ok()) return context.Fail(client.status());
  if (!stopper.Guard(*client)) return ExitCode::kError;
  const CallOptions call = context.CallOptionsFor(*client);
  bounds.bucket = call.bucket;
  bounds.quorum = call.quorum;
  bounds.timeout = call.timeout;
  RangeCount result =
      work == RangeWork::kDelete ? DeleteRange(*client, prefix, bounds) : CountRange(*client, prefix, bounds);
  const ExitCode code = ReportRangeLoop(context, work, prefix, std::move(result));
  // A signal would end the process with a full buffer.
  context.terminal().out.flush();
  return code;
}

}  // namespace henge::cli
