// Tests the gRPC stream that the peer port still serves for nodes of earlier releases. Those nodes use it in place of
// sockets until they know a cluster version of 0.4 or later.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "henge/v1/peer.grpc.pb.h"
#include "node/rpc/channel_settings.h"
#include "proto/codec/peer_codec.h"
#include "tests/contract/peer_calls.h"
#include "tests/contract/signal.h"

namespace henge::contract::peer_stream_test {

using ::testing::AllOf;
using ::testing::HasSubstr;

class PeerStreamTest : public ::testing::Test {
 protected:
  // Starts the member "b" with a cluster state of this version and level.
  void StartCallee(uint64_t version, ReleaseLevel level) {
    ClusterState state = founding_->state();
    state.version = StateVersion(version);
    state.level = level;
    ring_ = std::make_shared<const Ring>(std::move(state));
    callee_.emplace(ring_, "b", SocketMember::Options{.serves_grpc = true}).Serve(&handler_);
    callee_->server().OnJoin([](const JoinOrder& order, Duration /*budget*/, StateKeeper::AdmitDone done) {
      done(Newcomer{.member = MemberId(order.levels.oldest.value())});
    });
    const std::string& address = ring_->state().FindMember(callee_->id())->peer_address;
    stub_ = v1::Peer::NewStub(grpc::CreateChannel(address, grpc::InsecureChannelCredentials()));
  }

  // Sends one read on the stream, as the member "a" with an empty disk does. Returns the status of the stream's end.
  grpc::Status ReadOnStream() {
    v1::PeerFrame frame;
    EXPECT_TRUE(frame.ParseFromString(HelloFragment(IdentityIn(*founding_, "a", 2), callee_->id())));
    PeerRequestToProto(ReadOfKey("k"), kPatience, frame.add_calls());
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kPatience);
    const auto stream = stub_->Stream(&context);
    stream->WriteLast(frame, {});
    for (v1::PeerFrame reply; stream->Read(&reply);) answers_ += reply.answers_size();
    return stream->Finish();
  }

  // Asks to join as a node that supports `levels`. For the test to check, `reply->member()` holds the oldest level that
  // the callee assumes the new node to support.
  grpc::Status Join(LevelRange levels, v1::JoinReply* reply) {
    v1::JoinRequest request;
    request.set_protocol(kPeerProtocol);
    request.set_oldest_level(levels.oldest.value());
    request.set_newest_level(levels.newest.value());
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + kPatience);
    return stub_->Join(&context, request, reply);
  }

  const RingPtr founding_ = RingOfTwo();
  RingPtr ring_;
  EchoHandler handler_;
  std::optional<SocketMember> callee_;
  std::unique_ptr<v1::Peer::Stub> stub_;
  int answers_ = 0;
};

TEST_F(PeerStreamTest, AFounderIsServedBeforeTheClusterHasALevel) {
  StartCallee(1, kLevelFirst);
  EXPECT_TRUE(ReadOnStream().ok());
  EXPECT_EQ(answers_, 1);
}

TEST_F(PeerStreamTest, AMemberWithAnEmptyDiskIsServedFromTheOldestSpokenLevelOn) {
  StartCallee(2, kOldestSpokenLevel);
  EXPECT_TRUE(ReadOnStream().ok());
  EXPECT_EQ(answers_, 1);
}

TEST_F(PeerStreamTest, BelowThatLevelTheStreamIsRefusedAndSocketsAreServed) {
  StartCallee(2, kLevelOfTerms);
  const grpc::Status refused = ReadOnStream();
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::FAILED_PRECONDITION);
  EXPECT_THAT(refused.error_message(), AllOf(HasSubstr("this cluster is at 0.3"), HasSubstr("Stop all nodes")));
  EXPECT_EQ(handler_.calls, 0);
  EXPECT_EQ(callee_->events().Count("ForeignPeerRefused"), 1);

  SocketMember caller(ring_, "a", {.listens = false});
  caller.Connect(kLevelOfTerms);
  ASSERT_TRUE(Eventually([&] { return caller.hub().IsConnected(callee_->id()); }));
  EXPECT_EQ(TextOf(CallFrom(caller, 0, callee_->id(), ReadOfKey("k"))), "k");
}

TEST_F(PeerStreamTest, BelowThatLevelOnlyANodeWithTheSameMessagesJoins) {
  StartCallee(2, kLevelOfTerms);
  v1::JoinReply reply;
  EXPECT_THAT(Join({kLevelFirst, kLevelOfTablets}, &reply).error_message(), HasSubstr("install henged"));
  ASSERT_TRUE(Join({kOldestSpokenLevel, kKnownLevels.newest}, &reply).ok());
  EXPECT_EQ(reply.member(), kLevelFirst.value());
}

}  // namespace henge::contract::peer_stream_test
