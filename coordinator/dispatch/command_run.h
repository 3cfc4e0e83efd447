// CommandRun runs the commands of one request. Commands for the same partition run in the client's order (T38).
//
// Lives in the request's coroutine, on the dispatcher's loop. The commands that have a reply always form a prefix of
// the request.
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

// A request starts no further command once its replies have reached this size.
inline constexpr size_t kRequestReplyBytesMax = size_t{1} << 20;
// Maximum total size of the commands that are sent to a partition together, as one job.
inline constexpr size_t kSharedJobBytesMax = size_t{1} << 20;

// Returns the bucket that `request` names, or null if `state` has no such bucket.
const Bucket* BucketOfRequest(const CommandRequest& request, const ClusterState& state);

class CommandRun {
 public:
  CommandRun(DispatchCore& core, const CommandRights& rights, CommandRequest request, Duration waited);

  // Runs the commands, and returns their replies. Call it only once.
  Task<CommandReply> Run();

 private:
  // A command that can be sent to its partition in one job with the commands before and after it.
  struct Routed {
    const CommandSpec* spec;
    std::string_view route;
  };
  using RoutedList = absl::InlinedVector<Routed, 16>;

  size_t next() { return call_.reply().replies.size(); }
  void Answer(std::string reply);
  void AnswerAll(std::vector<std::string> replies);
  void FindBucket();
  // Creates the request's database if it doesn't exist. Returns an error if the request has no bucket that serves
  // commands.
  Task<absl::Status> OpenBucket();
  size_t JobBytesMax() const;
  // Refusal() returns the error reply for a command that can't run, and Denial() for a client that lacks `role`. Both
  // return nullopt if the command may run.
  std::optional<std::string> Refusal(const CommandSpec* spec, const CommandWords& words);
  std::optional<std::string> Denial(std::string_view command, Role role);
  // Returns the consecutive commands, from the next unanswered one on, that can be sent to their partitions as they
  // are. It stops at a command that is invalid, blocks or needs other special handling.
  RoutedList PlainCommands();

  // The functions below may finish without adding a reply. Run() then looks the bucket up again, and retries.
  Task<void> AwaitResumption(const Bucket* paused);
  Task<void> RunTransaction();
  Task<void> RunOnDatabase(DatabaseCommand command);
  Task<void> RunAlone();
  Task<void> RunBlocking(Routed command);
  Task<void> RunInOneJob(std::span<const Routed> commands);
  Task<void> RunInWave(std::span<const Routed> commands);
  // Returns true if `command` only reads, and so may safely run twice.
  static bool OnlyReads(const Routed& command) {
    return command.spec->role < Role::kWrite && command.spec->keys.counted_at == 0;
  }

  DispatchCall call_;
  CommandRequest request_;
  // The state of a blocking command. Only the first command of a request may block.
  std::optional<BlockedState> blocked_;
  RingPtr ring_;
  const Bucket* bucket_ = nullptr;  // Points into `ring_`. Null if the bucket doesn't exist or doesn't serve commands.
  size_t reply_bytes_ = 0;
  bool wait_failed_ = false;  // True if a blocking command has failed. The commands after it must not run.
};

}  // namespace henge
