// The object behind all copies of a Client. The end of the last copy stops the engine.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/src/calls/call.h"
#include "client/src/results.h"
#include "client/src/transport/engine.h"
#include "henge/client.h"
#include "henge/range.h"

namespace henge {
inline namespace v0 {

class Client::Impl : public std::enable_shared_from_this<Client::Impl> {
 public:
  class UpdateRun;  // update.cc
  template <class Result>
  class BatchRun;   // batch.cc
  class RangeLoop;  // range_loop.cc

  explicit Impl(std::shared_ptr<sdk::Engine> engine) : engine_(std::move(engine)) {}
  ~Impl() { engine_->Stop(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  sdk::Engine& engine() { return *engine_; }
  sdk::Dispatcher& dispatcher() { return engine_->dispatcher(); }

  // Begins an operation of the user: counts it for Close(), and runs the hook. The result ends both.
  sdk::BlockingOperation Begin(std::string_view operation, std::string_view bucket) {
    return {engine_->operations(), engine_->options().hook, {operation, bucket}};
  }
  // The same, and `done` ends the operation from now on. Returns false if the client is closed. `done` then gets a
  // refusal, for each of `items` if it is that of a batch.
  template <class Result>
  bool Begin(std::string_view operation, std::string_view bucket, std::function<void(Result)>* done, size_t items = 1) {
    sdk::Operation begun(engine_->operations(), engine_->options().hook, {operation, bucket});
    const bool is_admitted = begun.is_admitted();
    *done = sdk::EndingWith(std::move(begun), std::move(*done));
    if (!is_admitted) {
      engine_->loop().Post([end = std::move(*done), items] { end(sdk::Refusal<Result>(sdk::ClientClosed(), items)); });
    }
    return is_admitted;
  }

  // The form of a write depends on its bucket, so a lazy client must first know the ring.
  bool KnowsRing() const { return engine_->topology().has_ring(); }
  // Waits for that as a call in flight. Then `start` runs on an IO thread, with the time that is left, or else `fail`.
  void AwaitRing(CallOptions options, std::function<void(Impl&, CallOptions)> start,
                 std::function<void(absl::Status)> fail);
  // Starts a put or a delete.
  void StartMutation(ClientOp op, std::string_view key, std::string value, std::string_view context,
                     CallOptions options, sdk::WriteDone done);
  // Starts a batch of puts. The ring must be known.
  void StartPuts(std::vector<PutItem> items, CallOptions options, std::function<void(std::vector<WriteResult>)> done);
  // Starts a get for each key.
  void StartGets(std::vector<std::string> keys, CallOptions options, sdk::SteadyTime deadline,
                 std::function<void(std::vector<absl::StatusOr<ReadResult>>)> done);
  // Begins and starts the count or the delete of a range.
  void StartRangeLoop(ClientOp op, std::string_view prefix, const RangeLoopOptions& options,
                      std::function<void(RangeCount)> done);

  // A call that still lacks its value, its context and its completion function.
  sdk::CallPtr NewCall(ClientOp op, std::string_view key, const CallOptions& options);
  // The same for at least one item. The first one's key decides where the call goes.
  sdk::CallPtr NewCallOfItems(ClientOp op, std::vector<TransactItem> items, const CallOptions& options);
  sdk::SteadyTime DeadlineOf(const std::optional<Millis>& timeout, sdk::SteadyTime now) const;
  sdk::SteadyTime DeadlineOf(const std::optional<Millis>& timeout) const {
    return DeadlineOf(timeout, sdk::SteadyClock::now());
  }

  // The first call of a put or a delete. That is a read if the write has no context and the nodes can't replace values
  // by themselves; the mutation then follows.
  sdk::CallPtr MutationCall(ClientOp op, std::string_view key, std::string value, std::string_view context,
                            CallOptions options, sdk::WriteDone done);

  // Whether a sequencer serves the bucket, as far as the client knows it.
  bool IsSequenced(const CallOptions& options) const;
  // Whether only owners count for the calls with these options.
  bool IsStrict(const CallOptions& options) const;
  // Whether the cluster has this release level, as far as the client knows.
  bool HasLevel(ReleaseLevel level) const;
  // Whether the nodes take a lease on the key before they make a conditional version (P43, P55).
  bool TakesLeases(const CallOptions& options) const;

  // FAILED_PRECONDITION on an IO thread, where a blocking call would wait for itself; else OK.
  absl::Status CheckMayBlock() const;
  // Waits for the end of the write that `start` begins.
  WriteResult Await(const std::function<void(sdk::WriteDone)>& start) const;

 private:
  struct Mutation;  // mutation.cc
  // The read of `replicas` (0: a majority) whose context `mutation` then replaces. If a majority is out of reach and
  // the mutation asks for a single replica, a read of one follows. The caller starts the read after `pause`.
  sdk::CallPtr ReadBefore(std::shared_ptr<Mutation> mutation, std::string_view key, std::string value,
                          uint32_t replicas, sdk::SteadyDuration pause);
  // Begins `mutation` anew with the value of `write`, which a node has refused. Returns false if no time is left.
  bool ReadAgain(const std::shared_ptr<Mutation>& mutation, sdk::Call& write, const absl::Status& refusal);

  const std::shared_ptr<sdk::Engine> engine_;
};

}  // namespace v0

// For the classes of the SDK that build on a client.
struct sdk::ClientParts {
  static auto& Of(const Client& client) { return *client.impl_; }
};

}  // namespace henge
