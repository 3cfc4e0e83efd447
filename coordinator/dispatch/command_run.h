// Runs the commands of one request, in their order within each partition (T38).
//
// Lives in the request's coroutine, on the dispatcher's loop. The commands that have a reply are always the first ones.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "coordinator/dispatch/blocking_run.h"
#include "coordinator/dispatch/database_commands.h"
#include "coordinator/dispatch/dispatch_call.h"
#include "redis/command_spec.h"

namespace henge {

// A request begins no further command once its replies are this large.
inline constexpr size_t kRequestReplyBytesMax = size_t{1} << 20;
// A job takes no further command beyond this size.
inline constexpr size_t kSharedJobBytesMax = size_t{1} << 20;

// The bucket that `request` names; null if `state` has none.
const Bucket* BucketOfRequest(const CommandRequest& request, const ClusterState& state);

class CommandRun {
 public:
  CommandRun(DispatchCore& core, const CommandRights& rights, CommandRequest request, Duration waited);

  // Once.
  Task<CommandReply> Run();

 private:
  // A command that can share a job with its neighbours.
  struct Routed {
    const CommandSpec* spec;
    std::string_view route;
  };
  using RoutedList = absl::InlinedVector<Routed, 16>;

  size_t next() { return call_.reply().replies.size(); }
  void Answer(std::string reply);
  void AnswerAll(std::vector<std::string> replies);
  void FindBucket();
  // Why there is no bucket for commands, unless it is a database that can be created.
  Task<absl::Status> OpenBucket();
  size_t JobBytesMax() const;
  // The error reply to a command that can't run, or to a client without the role.
  std::optional<std::string> Refusal(const CommandSpec* spec, const CommandWords& words);
  std::optional<std::string> Denial(std::string_view command, Role role);
  // The commands from the next one on that need no more than a job.
  RoutedList PlainCommands();

  // These may end without a reply, if the bucket has to be looked up again.
  Task<void> AwaitResumption(const Bucket* paused);
  Task<void> RunTransaction();
  Task<void> RunOnDatabase(DatabaseCommand command);
  Task<void> RunAlone();
  Task<void> RunBlocking(Routed command);
  Task<void> RunInOneJob(std::span<const Routed> commands);
  Task<void> RunInWave(std::span<const Routed> commands);
  // A read is the only command that may run again.
  static bool OnlyReads(const Routed& command) {
    return command.spec->role < Role::kWrite && command.spec->keys.counted_at == 0;
  }

  DispatchCall call_;
  CommandRequest request_;
  std::optional<BlockedState> blocked_;  // only the first command of a request may block
  RingPtr ring_;
  const Bucket* bucket_ = nullptr;  // in ring_; null unless it serves commands
  size_t reply_bytes_ = 0;
  bool wait_failed_ = false;  // the commands behind it must not run
};

}  // namespace henge
