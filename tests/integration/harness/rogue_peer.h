// Peers with a false identity. One dials a real henged as a member that does not run. The other listens at the address
// of such a member.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <grpcpp/create_channel.h>
#include <gtest/gtest.h>

#include "core/model/messages/messages.h"
#include "core/model/ring/ring.h"
#include "henge/v1/peer.grpc.pb.h"
#include "membership/model/gossip/gossip_envelope.h"
#include "membership/model/gossip/swim_message.h"
#include "node/rpc/channel_settings.h"
#include "tests/contract/socket_member.h"
#include "tests/integration/harness/henged_cluster.h"

namespace henge::chaos {

// Gossip finds a dead member within seconds, and the log is readable text.
inline std::vector<std::string> RogueFlags() {
  return {"--gossip-probe-interval=300ms", "--gossip-probe-timeout=120ms", "--gossip-suspicion-min=1500ms",
          "--gossip-suspicion-max=3s", "--log-format=text"};
}

// The code as answers of peers carry it.
constexpr uint32_t WireCode(absl::StatusCode code) { return static_cast<uint32_t>(code); }

// The newest ring of node `i`.
inline RingPtr RingOf(HengedCluster& cluster, int i) {
  v1::ClusterStateReply state;
  grpc::ClientContext asking;
  EXPECT_TRUE(cluster.client(i).admin().GetClusterState(&asking, {}, &state).ok());
  return std::make_shared<const Ring>(*ClusterState::Decode(state.state()));
}

inline v1::PeerHello HelloOf(const Ring& ring, uint32_t member) {
  v1::PeerHello hello;
  hello.set_cluster(ring.cluster().value());
  hello.set_member(member);
  hello.set_store(4711);
  hello.set_process(4711);
  hello.set_protocol(kPeerProtocol);
  return hello;
}

inline std::string SealedFor(const Ring& ring, std::string message) {
  return GossipEnvelope{ring.cluster(), ring.version(), ring.digest(), std::move(message)}.Encode();
}

// Calls node `to` as `member`.
class RogueCaller {
 public:
  static constexpr uint32_t kStreamEnded = 255;

  RogueCaller(HengedCluster& cluster, int to, uint32_t member)
      : ring(RingOf(cluster, to)), hello(HelloOf(*ring, member)) {
    stub_ = v1::Peer::NewStub(grpc::CreateChannel(cluster.peer_address(to), grpc::InsecureChannelCredentials()));
    context_.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(30));
    stream_ = stub_->Stream(&context_);
  }
  ~RogueCaller() {
    context_.TryCancel();
    if (!ended_) stream_->Finish();
  }
  RogueCaller(const RogueCaller&) = delete;
  RogueCaller& operator=(const RogueCaller&) = delete;

  // The answer to one call; its code is kStreamEnded if there is none.
  v1::PeerAnswer Ask(v1::PeerCall call) {
    v1::PeerFrame frame;
    if (!std::exchange(greeted_, true)) *frame.mutable_hello() = hello;
    call.set_id(1);
    call.set_budget_us(5'000'000);
    *frame.add_calls() = std::move(call);
    v1::PeerAnswer answer;
    answer.set_code(kStreamEnded);
    if (!stream_->Write(frame)) return answer;
    for (v1::PeerFrame reply; stream_->Read(&reply);) {
      if (reply.answers_size() > 0) return reply.answers(0);
    }
    return answer;
  }
  v1::PeerAnswer Gossip(const std::string& body) {
    v1::PeerCall call;
    call.mutable_control()->set_kind(static_cast<uint32_t>(ControlKind::kGossip));
    call.mutable_control()->set_body(body);
    return Ask(std::move(call));
  }
  grpc::Status End() {
    ended_ = true;
    stream_->WritesDone();
    return stream_->Finish();
  }

  const RingPtr ring;
  v1::PeerHello hello;  // sent with the first call

 private:
  std::unique_ptr<v1::Peer::Stub> stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<v1::PeerFrame, v1::PeerFrame>> stream_;
  bool greeted_ = false;
  bool ended_ = false;
};

// Answers at a member's address. It says in gossip that it is alive, answers wrongly about its trees, and refuses
// everything else.
class RogueListener final : private PeerHandler {
 public:
  enum class Trees : uint8_t { kOthers, kGarbled };

  RogueListener(RingPtr ring, std::string_view name)
      : ring_(std::move(ring)),
        self_(ring_->state().FindMemberByName(name)->id),
        member_(ring_, name, {.process = 4711, .handler = this}) {}

  std::atomic<Trees> trees = Trees::kOthers;

 private:
  void Handle(MemberId /*from*/, PeerRequest request, MonotonicTime /*deadline*/, ReplyFn reply) override {
    const auto* control = std::get_if<ControlRequest>(&request);
    if (control != nullptr && control->kind == ControlKind::kGossip) {
      const SwimUpdate alive{.member = self_, .incarnation = 5};
      return reply(ControlReply{SealedFor(*ring_, SwimAnswer{.reached = true, .updates = {alive}}.Encode())});
    }
    if (!std::holds_alternative<TreeRequest>(request))
      return reply(absl::UnavailableError("this rogue serves nothing"));
    if (trees == Trees::kGarbled) return reply(TreeReply{.hashes = {1}});
    reply(absl::FailedPreconditionError("the trees of this rogue are of other parameters"));
  }

  const RingPtr ring_;
  const MemberId self_;
  contract::SocketMember member_;
};

}  // namespace henge::chaos
