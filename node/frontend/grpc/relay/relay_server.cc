#include "node/frontend/grpc/relay/relay_server.h"

#include <atomic>
#include <string>
#include <type_traits>
#include <utility>

#include <grpcpp/client_context.h>

#include "absl/strings/str_cat.h"
#include "core/base/release_level.h"
#include "henge/v1/console.grpc.pb.h"
#include "henge/v1/relay.grpc.pb.h"
#include "node/frontend/grpc/admin_rights.h"
#include "node/frontend/grpc/relay/reply_filter.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

// The messages of one call of henge.v1.Admin. They live until the call has ended.
template <class Request, class Reply>
struct RelayedMessages {
  Request request;
  Reply reply;
};

template <class Request, class Reply, class Serve>
bool ServeAs(const v1::RelayRequest& call, const Serve& serve) {
  if (call.type() != Request::descriptor()->name()) return false;
  auto messages = std::make_shared<RelayedMessages<Request, Reply>>();
  if (!messages->request.ParseFromString(call.request())) return false;
  serve(messages);
  return true;
}

// Calls `serve` with the RelayedMessages of `call`, or else ends the call with an error.
template <class Serve>
void Unpack(const v1::RelayRequest& call, grpc::ServerUnaryReactor* reactor, const Serve& serve) {
  const bool served = ServeAs<v1::ClusterStateRequest, v1::ClusterStateReply>(call, serve) ||
                      ServeAs<v1::NodeStatusRequest, v1::NodeStatusReply>(call, serve) ||
                      ServeAs<v1::CompareReplicasRequest, v1::CompareReplicasReply>(call, serve) ||
                      ServeAs<v1::BackupRequest, v1::BackupReply>(call, serve) ||
                      ServeAs<v1::BackupsRequest, v1::BackupsReply>(call, serve) ||
                      ServeAs<v1::DiagnoseRequest, v1::DiagnoseReply>(call, serve);
  if (served) return;
  reactor->Finish({grpc::StatusCode::INVALID_ARGUMENT,
                   "the request is damaged, or of a type that nodes don't pass on: send it to the member itself"});
}

void AnswerHere(AdminServer& own, const Caller& caller, const v1::RelayRequest& call, v1::RelayReply* reply,
                grpc::ServerUnaryReactor* reactor) {
  Unpack(call, reactor, [&](const auto& messages) {
    own.Answer(caller, messages->request, &messages->reply, [messages, reply, reactor](const absl::Status& status) {
      if (status.ok()) reply->set_reply(messages->reply.SerializeAsString());
      reactor->Finish(ToGrpc(status));
    });
  });
}

void EndUndelivered(const std::string& why, v1::RelayReply* reply, grpc::ServerUnaryReactor* reactor) {
  reply->set_undelivered(why);
  reactor->Finish(grpc::Status::OK);
}

constexpr char kOtherAtPeerAddress[] = "another node answers at the member's peer address";

// A call that waits for another member. It ends with the client's call, whose deadline it has.
struct Errand {
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<grpc::ClientContext> context;
  v1::PeerRelayRequest request;
  v1::RelayReply reply;
  size_t bytes = 0;  // its part of kRelayedBytesMax
};

}  // namespace

class RelayServer::ClientService : public v1::Relay::CallbackService {
 public:
  ClientService(Node& node, AdminServer& own, PeerHub& peers) : node_(node), own_(own), peers_(peers) {}

  grpc::ServerUnaryReactor* Call(grpc::CallbackServerContext* context, const v1::RelayRequest* call,
                                 v1::RelayReply* reply) override {
    if (auto* refused = RefuseCall(node_.door(), context, {"Relay"})) return refused;
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    const ClientProof proof = ProofOf(*context);
    ClientIdentity client(proof, "unary");
    const RingPtr ring = node_.ring();
    if (const std::string why = WhyUndeliverable(ring->state(), *call); !why.empty()) {
      EndUndelivered(why, reply, reactor);
    } else if (MemberId(call->member()) == node_.self()) {
      AnswerHere(own_, client.By(node_.door()), *call, reply, reactor);
    } else {
      auto errand = std::make_shared<Errand>();
      errand->context = grpc::ClientContext::FromCallbackServerContext(*context);
      *errand->request.mutable_call() = *call;
      errand->request.set_address(absl::StrCat(proof.address, " through ", ring->state().NameOf(node_.self())));
      errand->request.set_name(proof.name);
      errand->request.set_chain(proof.chain.value_or(""));
      errand->request.set_token_hash(client.token_hash());
      Unpack(*call, reactor, [&](const auto& messages) {
        PassOn(client.By(node_.door()), ring->state(), errand, messages, reply, reactor);
      });
    }
    return reactor;
  }

 private:
  // Returns an empty string if the call can be delivered.
  std::string WhyUndeliverable(const ClusterState& state, const v1::RelayRequest& call) const {
    const std::string self = state.NameOf(node_.self());
    const MemberId member(call.member());
    if (state.origin() != ClusterId(call.origin())) return absl::StrCat(self, " belongs to another cluster");
    if (state.FindMember(member) == nullptr) return absl::StrCat(self, " knows no such member");
    if (member == node_.self()) return "";
    if (!peers_.IsConnected(member)) return absl::StrCat(self, " has no connection to ", state.NameOf(member));
    if (call.type() == v1::NodeStatusRequest::descriptor()->name()) return "";
    return std::string(CheckFeature("passing this call on", kLevelOfRelays, state.level).message());
  }

  // Checks the client's role, and takes the channel and the room for `errand`.
  absl::Status Admit(const Caller& caller, Need need, const ClusterState& state, Errand* errand) {
    const MemberId member(errand->request.call().member());
    need.about = absl::StrCat("for ", state.NameOf(member), need.about.empty() ? "" : ": ", need.about);
    if (absl::Status right = node_.door().CheckRight(caller, need); !right.ok()) return right;
    errand->channel = peers_.ChannelTo(member);
    if (errand->channel == nullptr) return absl::UnavailableError("the member has just left or moved: ask again");
    errand->bytes = kRelayedCallBytes + errand->request.ByteSizeLong();
    if (waiting_bytes_.fetch_add(errand->bytes) + errand->bytes <= kRelayedBytesMax) return absl::OkStatus();
    waiting_bytes_ -= errand->bytes;
    return absl::ResourceExhaustedError("too many calls for other members wait at this node: repeat the command");
  }

  template <class Request, class Reply>
  void PassOn(const Caller& caller, const ClusterState& state, const std::shared_ptr<Errand>& errand,
              const std::shared_ptr<RelayedMessages<Request, Reply>>& messages, v1::RelayReply* reply,
              grpc::ServerUnaryReactor* reactor) {
    if (const absl::Status admitted = Admit(caller, NeedOf(messages->request), state, errand.get()); !admitted.ok()) {
      return reactor->Finish(ToGrpc(admitted));
    }
    const auto end = [this, errand, messages, reply, reactor,
                      filter = ReplyFilter(node_.door(), caller)](const grpc::Status& status) {
      waiting_bytes_ -= errand->bytes;
      // gRPC crashes if one of its threads releases the last channel of the process. The server outlasts this call.
      errand->context.reset();
      errand->channel.reset();
      if (!status.ok()) return reactor->Finish(status);
      if (!errand->reply.undelivered().empty()) return EndUndelivered(errand->reply.undelivered(), reply, reactor);
      const absl::Status filtered = filter.Apply(node_.ring()->state(), messages->request, &messages->reply);
      if (filtered.ok()) reply->set_reply(messages->reply.SerializeAsString());
      reactor->Finish(ToGrpc(filtered));
    };
    if constexpr (std::is_same_v<Request, v1::NodeStatusRequest>) {
      if (state.level < kLevelOfRelays) return AskForReport(errand, &messages->request, &messages->reply, end);
    }
    const auto unpack = [errand, messages, end](const grpc::Status& status) {
      if (!status.ok() || messages->reply.ParseFromString(errand->reply.reply())) return end(status);
      end({grpc::StatusCode::INTERNAL, "the member's reply can't be read"});
    };
    const auto stub = v1::PeerRelay::NewStub(errand->channel);
    stub->async()->Call(errand->context.get(), &errand->request, &errand->reply, unpack);
  }

  // Members of release 0.6 tell their peers their whole status, for the console. Only this node's files then count.
  template <class End>
  static void AskForReport(const std::shared_ptr<Errand>& errand, const v1::NodeStatusRequest* request,
                           v1::NodeStatusReply* report, const End& end) {
    const auto stub = v1::Report::NewStub(errand->channel);
    stub->async()->GetStatus(errand->context.get(), request, report, [errand, report, end](const grpc::Status& status) {
      if (report->member() != errand->request.call().member()) errand->reply.set_undelivered(kOtherAtPeerAddress);
      end(status);
    });
  }

  Node& node_;
  AdminServer& own_;
  PeerHub& peers_;
  std::atomic<size_t> waiting_bytes_ = 0;
};

class RelayServer::PeerService : public v1::PeerRelay::CallbackService {
 public:
  PeerService(Node& node, AdminServer& own, const PeerServer& callers, bool checks_certificates)
      : node_(node), own_(own), callers_(callers), checks_certificates_(checks_certificates) {}

  grpc::ServerUnaryReactor* Call(grpc::CallbackServerContext* context, const v1::PeerRelayRequest* request,
                                 v1::RelayReply* reply) override {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    const v1::RelayRequest& call = request->call();
    const bool has_certificate = checks_certificates_ && !request->chain().empty();
    if (const absl::Status lapsed = callers_.CheckCertificate(*context); !lapsed.ok()) {
      reactor->Finish(ToGrpc(lapsed));
    } else if (ClusterId(call.origin()) != node_.ring()->state().origin() || MemberId(call.member()) != node_.self()) {
      EndUndelivered(kOtherAtPeerAddress, reply, reactor);
    } else if (checks_certificates_ && !has_certificate && node_.door().rules() == nullptr) {
      // The handshake at the client port would have failed.
      reactor->Finish({grpc::StatusCode::UNAUTHENTICATED, "the member serves only clients with a certificate"});
    } else {
      ClientProof proof{.address = request->address(), .token_hash = request->token_hash()};
      if (has_certificate) {
        proof.name = request->name();
        proof.chain = request->chain();
      }
      ClientIdentity client(std::move(proof), "unary");
      AnswerHere(own_, client.By(node_.door()), call, reply, reactor);
    }
    return reactor;
  }

 private:
  Node& node_;
  AdminServer& own_;
  const PeerServer& callers_;
  const bool checks_certificates_;
};

RelayServer::RelayServer(Node& node, AdminServer& own, PeerHub& peers, const PeerServer& callers,
                         bool checks_certificates)
    : for_clients_(std::make_unique<ClientService>(node, own, peers)),
      for_peers_(std::make_unique<PeerService>(node, own, callers, checks_certificates)) {}

RelayServer::~RelayServer() = default;

void RelayServer::RegisterForClients(grpc::ServerBuilder* clients) { clients->RegisterService(for_clients_.get()); }
void RelayServer::RegisterForPeers(grpc::ServerBuilder* peers) { peers->RegisterService(for_peers_.get()); }

}  // namespace henge
