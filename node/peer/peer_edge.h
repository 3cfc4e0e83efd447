// Passes peers' calls to one shard, and the answers back to their streams.
//
// Loop-affine; owned by the PeerServer.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"
#include "henge/v1/peer.pb.h"
#include "node/rpc/reply_stream.h"
#include "node/rpc/slab.h"

namespace henge {

class Shard;

class PeerEdge {
 public:
  struct Call {
    uint64_t id;
    MonotonicTime deadline;
    int64_t bytes;
    PeerRequest request;
  };

  PeerEdge(int shard, Executor& loop, const Clock& clock, PeerHandler& handler);

  void Serve(std::shared_ptr<ReplyStream> stream, MemberId from, std::vector<Call> calls);

 private:
  struct Waiting {
    std::shared_ptr<ReplyStream> stream;
    uint64_t id = 0;
    int64_t bytes = 0;
    int64_t items = 1;  // that have no answer yet
  };

  void Answer(uint32_t place, absl::StatusOr<PeerReply>&& reply);
  // `answered`: the share of the call that this reply ends.
  void Send(const Waiting& answered, absl::StatusOr<PeerReply>&& reply);
  // Returns a message that holds until the next call.
  v1::PeerAnswer& Encode(absl::StatusOr<PeerReply>&& reply, uint64_t id);

  ReplyGatherer gatherer_;
  const Clock& clock_;
  PeerHandler& handler_;
  Shard* const shard_;  // `handler_`, if it is one: its large replies wait for room in their stream
  Slab<Waiting> waiting_;
  // One per alternative and one for errors: reused, so that their parts are allocated once.
  std::array<v1::PeerAnswer, std::variant_size_v<PeerReply> + 1> scratch_;
};

}  // namespace henge
