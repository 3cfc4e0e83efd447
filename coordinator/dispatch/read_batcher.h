// Lets the single reads that several connections send in one turn share a job, if they go to the same partition.
//
// The job begins after all of them have arrived, so each sees every write that was acknowledged before it (T4). A read
// to which the job brings no reply soon runs again by itself, and only that run reports a failure. So a key that is
// still loading delays the others for a moment at most.
//
// Owned by a CommandDispatcher; runs on its loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "coordinator/dispatch/command_cluster.h"
#include "coordinator/dispatch/command_rights.h"
#include "redis/command_spec.h"

namespace henge {

// A request of a client, with all that the dispatcher needs to serve it.
struct ArrivedRequest {
  CommandRequest request;
  std::unique_ptr<const CommandRights> rights;
  Duration waited;  // in this node, before it came to the dispatcher
  absl::AnyInvocable<void(CommandReply)> reply;
};

class ReadBatcher {
 public:
  static constexpr size_t kReadsMax = 64;
  // The reads of a batch wait so long for their common job.
  static constexpr Duration kTimeout = std::chrono::milliseconds(20);
  // If a job leaves a read without its reply, no batch begins for so long. Otherwise a slow cluster, or one with large
  // values, would send most reads twice.
  static constexpr Duration kPauseAfterFailure = std::chrono::seconds(1);

  // Each batch is a task of `requests`. `serve_alone` serves a read that its batch has not answered.
  ReadBatcher(DispatchCore& core, TaskScope& requests, std::function<Task<void>(ArrivedRequest)> serve_alone)
      : core_(core), requests_(requests), serve_alone_(std::move(serve_alone)) {}

  // Returns whether a batch has taken the request. Otherwise it is unchanged.
  bool TryToAdd(ArrivedRequest* arrived);

 private:
  // The reads of one job have the same bucket id, route and protocol.
  using Destination = std::tuple<uint64_t, std::string_view, RespVersion>;
  struct Read {
    ArrivedRequest arrived;
    const CommandSpec* spec;
    uint64_t key_hash;
  };
  struct Batch {
    Destination destination;
    RingPtr ring;
    const Bucket* bucket;  // in `ring`
    std::vector<Read> reads = {};
  };

  Task<void> Serve(Batch batch);
  Completion<std::optional<JobResult>> Send(const Batch& batch, MonotonicTime now);
  void Answer(const Batch& batch, Read& read, CommandReply reply, MonotonicTime now);

  DispatchCore& core_;
  TaskScope& requests_;
  const std::function<Task<void>(ArrivedRequest)> serve_alone_;
  absl::flat_hash_map<Destination, Batch*> open_;  // in the frames of their tasks, until the turn ends or they are full
  std::optional<MonotonicTime> paused_until_;
};

}  // namespace henge
