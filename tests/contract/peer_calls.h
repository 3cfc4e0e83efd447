// A handler that answers reads with their keys, and the calls that tests make to it.
#pragma once

#include <atomic>
#include <future>
#include <string>
#include <utility>

#include "core/model/ring/slot.h"
#include "tests/contract/socket_member.h"

namespace henge::contract {

inline ReadRequest ReadOfKey(std::string key) {
  const PartitionId partition = PartitionOf(key);
  return {{partition, BucketId(1), std::move(key)}, LayoutEpoch(1), std::nullopt};
}

// Answers a read with its key, and any other request with an empty MergeReply. Thread-safe.
class EchoHandler : public PeerHandler {
 public:
  void Handle(MemberId /*from*/, PeerRequest request, MonotonicTime /*deadline*/, ReplyFn reply) override {
    ++calls;
    if (const auto* read = std::get_if<ReadRequest>(&request)) {
      return reply(ReadReply{.found = true, .object = read->key.key});
    }
    reply(MergeReply{});
  }

  std::atomic<int> calls = 0;
};

using Reply = std::future<absl::StatusOr<PeerReply>>;

inline Reply CallFrom(SocketMember& caller, int shard, MemberId to, PeerRequest request) {
  std::promise<absl::StatusOr<PeerReply>> promise;
  Reply reply = promise.get_future();
  caller.loop(shard).Post([&caller, shard, to, request = std::move(request), promise = std::move(promise)]() mutable {
    caller.hub().transport(shard).Call(
        to, std::move(request), caller.clock().Now() + std::chrono::seconds(30),
        [promise = std::move(promise)](absl::StatusOr<PeerReply> answer) mutable { promise.set_value(answer); });
  });
  return reply;
}

// Waits for the reply to a read. Returns the object, or the error as text.
inline std::string TextOf(Reply reply) {
  const absl::StatusOr<PeerReply> answer = reply.get();
  return answer.ok() ? std::get<ReadReply>(*answer).object : answer.status().ToString();
}

}  // namespace henge::contract
