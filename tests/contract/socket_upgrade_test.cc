// A link changes from gRPC to sockets when its cluster reaches their release level.
#include <gtest/gtest.h>

#include "tests/contract/peer_calls.h"
#include "tests/support/run_and_wait.h"

namespace henge::contract::socket_upgrade_test {

// Keeps the reply to the key "held".
class HoldingHandler final : public EchoHandler {
 public:
  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    if (std::get<ReadRequest>(request).key.key != "held") {
      return EchoHandler::Handle(from, std::move(request), deadline, std::move(reply));
    }
    held = std::move(reply);
    holds = true;
  }

  ReplyFn held;
  std::atomic<bool> holds = false;
};

TEST(SocketUpgradeTest, NoCallFailsAndTheStreamEndsAfterItsLastAnswer) {
  constexpr int kShards = 2;
  const RingPtr ring = RingOfTwo();
  const std::string address = ring->state().FindMemberByName("b")->peer_address;
  HoldingHandler handler;
  SocketMember callee(ring, "b", {.serves_grpc = true});
  SocketMember caller(ring, "a", {.shards = kShards, .listens = false});
  callee.Serve(&handler);
  caller.Connect(kLevelOfTerms);
  ASSERT_TRUE(Eventually([&] { return caller.hub().IsConnected(callee.id()); }));
  EXPECT_EQ(CountConnectionsTo(address), 1U);
  Reply held = CallFrom(caller, 1, callee.id(), ReadOfKey("held"));
  ASSERT_TRUE(Eventually([&] { return handler.holds.load(); }));

  caller.hub().SetLevel(kLevelOfSockets);
  int calls_on_sockets = 0;
  ASSERT_TRUE(Eventually([&] {
    for (int shard = 0; shard < kShards; ++shard) {
      EXPECT_EQ(TextOf(CallFrom(caller, shard, callee.id(), ReadOfKey("k"))), "k");
    }
    return CountConnectionsTo(address) == 1 + kShards && ++calls_on_sockets > 100;
  }));
  ASSERT_TRUE(RunAndWait(callee.loop(0), [&] { handler.held(ReadReply{.found = true, .object = "late"}); }));
  EXPECT_EQ(TextOf(std::move(held)), "late");

  // A new channel for reports takes the place of the stream's, whose connection closes once nothing uses it.
  caller.hub().ChannelTo(callee.id());
  EXPECT_TRUE(Eventually([&] { return CountConnectionsTo(address) == kShards; }));
  EXPECT_EQ(TextOf(CallFrom(caller, 0, callee.id(), ReadOfKey("k"))), "k");
  EXPECT_EQ(caller.events().Count("PeerConnected"), 1);
  EXPECT_EQ(caller.events().Count("PeerDisconnected"), 0);
}

}  // namespace henge::contract::socket_upgrade_test
