// ReadBatcher combines single reads that several connections send to the same partition, within one iteration of the
// event loop, into one job for the sequencer.
//
// The job begins after all its reads have arrived, so each read sees every write that was acknowledged before it (T4).
// A read that gets no reply within kTimeout runs again by itself, and only that run reports a failure. A key that is
// still loading therefore delays the other reads only briefly.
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

// A client's request, with everything that the dispatcher needs to serve it.
struct ArrivedRequest {
  CommandRequest request;
  std::unique_ptr<const CommandRights> rights;
  Duration waited;  // The request's time in this node before it reached the dispatcher.
  absl::AnyInvocable<void(CommandReply)> reply;
};

class ReadBatcher {
 public:
  static constexpr size_t kReadsMax = 64;
  // How long the reads of a batch wait for their common job.
  static constexpr Duration kTimeout = std::chrono::milliseconds(20);
  // How long batching stays off after a job has left a read without a reply. Otherwise a slow cluster, or one with
  // large values, would send most reads twice.
  static constexpr Duration kPauseAfterFailure = std::chrono::seconds(1);

  // Each batch runs as a task in `requests`. `serve_alone` serves a read that its batch has not answered.
  ReadBatcher(DispatchCore& core, TaskScope& requests, std::function<Task<void>(ArrivedRequest)> serve_alone)
      : core_(core), requests_(requests), serve_alone_(std::move(serve_alone)) {}

  // Moves the request into a batch and returns true, or leaves it unchanged and returns false.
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
    const Bucket* bucket;  // Points into `ring`.
    std::vector<Read> reads = {};
  };

  Task<void> Serve(Batch batch);
  Completion<std::optional<JobResult>> Send(const Batch& batch, MonotonicTime now);
  void Answer(const Batch& batch, Read& read, CommandReply reply, MonotonicTime now);

  DispatchCore& core_;
  TaskScope& requests_;
  const std::function<Task<void>(ArrivedRequest)> serve_alone_;
  // The batches that still accept reads. A batch closes when it is full, or when the current iteration of the event
  // loop ends. Each batch lives in the frame of its coroutine.
  absl::flat_hash_map<Destination, Batch*> open_;
  std::optional<MonotonicTime> paused_until_;
};

}  // namespace henge
