#include "node/peer/peer_server.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>

#include "absl/strings/str_cat.h"
#include "core/base/release_level.h"
#include "core/base/status_macros.h"
#include "core/model/ring/fence.h"
#include "henge/v1/peer.grpc.pb.h"
#include "node/peer/join_cluster.h"
#include "node/rpc/channel_settings.h"
#include "node/rpc/frame_codec.h"
#include "node/rpc/grpc_reply_stream.h"
#include "node/rpc/shown_chain.h"
#include "node/rpc/status_convert.h"

namespace henge {
namespace {

constexpr Duration kAdmissionTime = std::chrono::seconds(5);

// The names in the caller's certificate; none without encryption.
std::optional<std::set<std::string>> CertifiedNames(const grpc::CallbackServerContext& context) {
  const std::shared_ptr<const grpc::AuthContext> identity = context.auth_context();
  if (identity == nullptr || !identity->IsPeerAuthenticated()) return std::nullopt;
  std::set<std::string> names;
  for (const grpc::string_ref& name : identity->FindPropertyValues(GRPC_X509_SAN_PROPERTY_NAME)) {
    names.insert(std::string(name.data(), name.size()));
  }
  return names;
}

// The levels at which the newcomer can work with this node. One that speaks the same messages can at all old levels.
LevelRange LevelsOf(const v1::JoinRequest& request) {
  if (request.newest_level() == 0) return {kLevelFirst, kLevelFirst};
  const ReleaseLevel oldest(request.oldest_level());
  return {oldest == kOldestSpokenLevel ? kLevelFirst : oldest, ReleaseLevel(request.newest_level())};
}

// Whether a node of an earlier release sends messages that this one doesn't read. Version 1 has no level yet.
bool HasUnspokenLevel(const ClusterState& state) {
  return state.level < kOldestSpokenLevel && state.version > StateVersion(1);
}

// Answers a member that has left, or that checks its seeds. UNAVAILABLE if this node has yet to learn that it ever
// came.
absl::Status TellWhetherListed(const ClusterState& state, const v1::PeerHello& leaver, v1::JoinReply* reply) {
  const ClusterId cluster(leaver.cluster());
  const MemberId member(leaver.member());
  if (cluster != state.cluster && !state.HasFormer(cluster)) {
    return absl::FailedPreconditionError(
        absl::StrCat(kOfAnotherCluster, ", and nothing was deleted. Give an empty data directory"));
  }
  if (state.FindMember(member) != nullptr) {
    reply->set_member(leaver.member());
    return absl::OkStatus();
  }
  absl::Status known = CheckPeerCluster(state, cluster, member, StateVersion(leaver.state_version()));
  return absl::IsPermissionDenied(known) ? absl::OkStatus() : known;
}

}  // namespace

class PeerServer::Stream : public GrpcReplyStream {
 public:
  Stream(PeerServer& server, const grpc::CallbackServerContext& context)
      : GrpcReplyStream(static_cast<int>(server.shards_.size()), {}, server.NewUnreadAnswers()),
        server_(server),
        session_(server,
                 {context.peer(), PeerCaller::kAllShards, CertifiedNames(context), server.CheckCertificate(context)},
                 std::nullopt) {}

  void Begin(std::shared_ptr<Stream> self) {
    weak_self_ = self;
    Start(std::move(self));
  }

 private:
  absl::Status OnFrame(FrameParser& parser, const grpc::ByteBuffer& bytes) override {
    return session_.OnFrame(parser.Parse<v1::PeerFrame>(bytes), weak_self_.lock());
  }

  void OnEnded() override { server_.Forget(this); }

  PeerServer& server_;
  PeerSession session_;
  std::weak_ptr<Stream> weak_self_;
};

class PeerServer::Service
    : public v1::Peer::WithCallbackMethod_Join<v1::Peer::WithRawCallbackMethod_Stream<v1::Peer::Service>> {
 public:
  explicit Service(PeerServer& server) : server_(server) {}

  grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>* Stream(grpc::CallbackServerContext* context) override {
    auto stream = std::make_shared<PeerServer::Stream>(server_, *context);
    stream->Begin(stream);
    return stream.get();
  }

  grpc::ServerUnaryReactor* Join(grpc::CallbackServerContext* context, const v1::JoinRequest* request,
                                 v1::JoinReply* reply) override {
    grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
    if (absl::Status refused = CheckNewcomer(*context, *request); !refused.ok()) {
      reactor->Finish(ToGrpc(refused));
      return reactor;
    }
    if (request->has_leaver()) {
      const RingPtr ring = server_.ring_();
      reactor->Finish(ToGrpc(TellWhetherListed(ring->state(), request->leaver(), reply)));
      return reactor;
    }
    JoinOrder order{.token = request->token(),
                    .member = {.name = request->name(),
                               .client_address = request->client_address(),
                               .peer_address = request->peer_address(),
                               .zone = request->zone(),
                               .weight = request->weight()},
                    .store = StoreId(request->store()),
                    .levels = LevelsOf(*request)};
    server_.admit_(std::move(order), kAdmissionTime, [reactor, reply](const absl::StatusOr<Newcomer>& admission) {
      if (admission.ok()) {
        reply->set_member(admission->member.value());
        reply->set_state(admission->state);
        reply->set_token(admission->token);
      }
      reactor->Finish(ToGrpc(admission.status()));
    });
    return reactor;
  }

 private:
  absl::Status CheckNewcomer(const grpc::CallbackServerContext& context, const v1::JoinRequest& request) {
    HENGE_RETURN_IF_ERROR(server_.CheckCertificate(context));
    if (request.protocol() != kPeerProtocol || !server_.admit_) {
      return absl::FailedPreconditionError(absl::StrCat("this member speaks peer protocol ", kPeerProtocol,
                                                        ", the new node ", request.protocol(),
                                                        ": run versions that fit together"));
    }
    const RingPtr ring = server_.ring_();
    const bool is_earlier = ReleaseLevel(request.oldest_level()) < kOldestSpokenLevel;
    if (!request.has_leaver() && is_earlier && HasUnspokenLevel(ring->state())) {
      return absl::FailedPreconditionError(absl::StrCat("the new node runs an earlier release, whose messages at ",
                                                        "cluster version ", ReleaseOf(ring->state().level),
                                                        " this member doesn't read: install henged ",
                                                        ReleaseOf(kKnownLevels.newest), " on the new node"));
    }
    const auto certified = CertifiedNames(context);
    if (!certified.has_value() || request.has_leaver() || certified->count(request.name()) > 0) return absl::OkStatus();
    return absl::PermissionDeniedError(
        "the certificate of the new node does not name it: give the node its name (name), and issue a certificate for "
        "that");
  }

  PeerServer& server_;
};

PeerServer::PeerServer(PeerIdentity identity, RingSource ring, std::vector<PeerPort> shards, const Clock& clock,
                       Tracer& tracer)
    : identity_(identity),
      ring_(std::move(ring)),
      shards_(std::move(shards)),
      clock_(clock),
      tracer_(tracer),
      hello_(HelloFragment(identity)),
      service_(std::make_unique<Service>(*this)) {
  for (size_t i = 0; i < shards_.size(); ++i) {
    edges_.push_back(std::make_unique<PeerEdge>(static_cast<int>(i), *shards_[i].loop, clock_, *shards_[i].handler));
  }
}

PeerServer::~PeerServer() = default;

void PeerServer::Register(grpc::ServerBuilder* builder) { builder->RegisterService(service_.get()); }

absl::Status PeerServer::CheckCertificate(const grpc::CallbackServerContext& context) const {
  return CheckCertificate(context.peer(), ChainOf(context.auth_context().get()));
}

absl::Status PeerServer::CheckCertificate(const std::string& remote, const std::string& chain) const {
  if (check_certificate_ == nullptr) return absl::OkStatus();
  return check_certificate_(remote, chain);
}

void PeerServer::Close() {
  std::map<MemberId, LiveProcess> processes;
  {
    std::lock_guard lock(mutex_);
    closed_ = true;
    processes.swap(processes_);
  }
  for (auto& [member, live] : processes) {
    for (auto& [shard, weak] : live.streams) {
      if (auto stream = weak.lock()) stream->Finish(absl::UnavailableError("this node is shutting down"));
    }
  }
}

bool PeerServer::MaySay(RepeatGuard* guard, const std::string& thing) {
  std::lock_guard lock(mutex_);
  return guard->MaySay(thing, clock_.Now());
}

std::string PeerServer::NameOf(MemberId member) const { return ring_()->state().NameOf(member); }

void PeerServer::NoteBadCall(const std::string& from, const absl::Status& why) {
  ++figures_.calls;
  const std::string text(why.message());
  if (!MaySay(&calls_said_, absl::StrCat(from, "/", text))) return;
  tracer_.Event(Severity::kWarning, "PeerCallRefused", {{"peer", from}, {"why", text}});
}

absl::Status PeerServer::RefuseForeign(const v1::PeerHello& hello, const std::string& address, absl::Status why) {
  ++figures_.foreign;
  const std::string cluster = absl::StrCat(absl::Hex(hello.cluster(), absl::kZeroPad16));
  const std::string text(why.message());
  if (MaySay(&foreign_said_, absl::StrCat(cluster, "/", hello.member(), "/", text))) {
    tracer_.Event(Severity::kWarning, "ForeignPeerRefused",
                  {{"address", address},
                   {"cluster", cluster},
                   {"member_id", uint64_t{hello.member()}},
                   {"store", absl::StrCat(absl::Hex(hello.store(), absl::kZeroPad16))},
                   {"why", text}});
  }
  return why;
}

absl::Status PeerServer::CheckCaller(const v1::PeerHello& hello, const std::string& address) {
  const MemberId member(hello.member());
  const RingPtr ring = ring_();
  absl::Status known =
      CheckPeerCluster(ring->state(), ClusterId(hello.cluster()), member, StateVersion(hello.state_version()));
  if (IsFormerMember(ring->state(), ClusterId(hello.cluster()), member)) {
    if (MaySay(&foreign_said_, absl::StrCat("former/", hello.member()))) {
      tracer_.Event(Severity::kInfo, "FormerMemberRefused",
                    {{"address", address}, {"member_id", uint64_t{hello.member()}}});
    }
    return known;
  }
  if (!known.ok() && !SaysNotKnownYet(known)) {
    if (hello.cluster() != identity_.cluster.value() && on_foreign_) on_foreign_(ClusterId(hello.cluster()));
    return RefuseForeign(hello, address, std::move(known));
  }
  if (hello.protocol() != kPeerProtocol) {
    return RefuseForeign(
        hello, address,
        absl::FailedPreconditionError(absl::StrCat("this node speaks peer protocol ", kPeerProtocol, ", the caller ",
                                                   hello.protocol(), ": run versions that fit together")));
  }
  if (hello.to() != 0 && MemberId(hello.to()) != identity_.self) {
    return absl::FailedPreconditionError(absl::StrCat(NameOf(identity_.self), " answers at this address, not ",
                                                      NameOf(MemberId(hello.to())), ": one of them has moved"));
  }
  if (member == identity_.self) {
    return RefuseForeign(hello, address, absl::FailedPreconditionError("this node can't be a peer of itself"));
  }
  if (hello.state_version() == ring->version().value() && hello.state_digest() != ring->digest()) {
    ++figures_.foreign;
    const std::string name = NameOf(member);
    if (MaySay(&foreign_said_, "state/" + name)) {
      tracer_.Event(Severity::kAlarm, "ClusterStateDiffers",
                    {{"peer", name}, {"address", address}, {"version", hello.state_version()}});
    }
    return absl::FailedPreconditionError(
        absl::StrCat("the caller's cluster state has this node's version (", hello.state_version(),
                     ") and another content: one of the two has a data directory or an initial cluster that is not "
                     "that of the others"));
  }
  return known;
}

absl::Status PeerServer::CheckStreamCaller(const v1::PeerHello& hello, const std::string& address) {
  const RingPtr ring = ring_();
  if (!HasUnspokenLevel(ring->state())) return absl::OkStatus();
  const std::string self = NameOf(identity_.self);
  const std::string release = ReleaseOf(kKnownLevels.newest);
  return RefuseForeign(
      hello, address,
      absl::FailedPreconditionError(
          absl::StrCat(self, " runs release ", release, ", and ", NameOf(MemberId(hello.member())),
                       " an earlier one. They can work together only from cluster version ",
                       ReleaseOf(kOldestSpokenLevel), " on, and this cluster is at ", ReleaseOf(ring->state().level),
                       ". Stop all nodes, and start them all with ", release, ". Or install the earlier release on ",
                       self, " again, and upgrade one release at a time, each with 'henge cluster upgrade finish'")));
}

absl::Status PeerServer::RefuseSecond(const std::string& name, uint64_t process, uint64_t connected,
                                      const std::string& address) {
  ++figures_.second_processes;
  {
    std::lock_guard lock(mutex_);
    seconds_[name] = clock_.Now();
  }
  if (MaySay(&second_said_, absl::StrCat(name, "/", process))) {
    tracer_.Event(Severity::kAlarm, "SecondProcessRefused",
                  {{"peer", name}, {"address", address}, {"process", process}, {"connected_process", connected}});
  }
  return absl::AlreadyExistsError(
      absl::StrCat("another live process of member ", name, " is connected to this node: stop one of the two"));
}

std::vector<std::string> PeerServer::SecondProcesses() {
  std::lock_guard lock(mutex_);
  std::erase_if(seconds_, [now = clock_.Now()](const auto& second) { return now - second.second > kRefusalHolds; });
  std::vector<std::string> names;
  names.reserve(seconds_.size());
  for (const auto& [name, when] : seconds_) names.push_back(name);
  return names;
}

bool PeerServer::IsConnected(MemberId member) {
  std::lock_guard lock(mutex_);
  const auto live = processes_.find(member);
  return live != processes_.end() && live->second.IsConnected();
}

bool PeerServer::LiveProcess::IsConnected() const {
  return std::ranges::any_of(streams, [](const auto& entry) {
    const std::shared_ptr<ReplyStream> stream = entry.second.lock();
    return (entry.first == 0 || entry.first == PeerCaller::kAllShards) && stream != nullptr && !stream->ended();
  });
}

absl::Status PeerServer::Admit(const v1::PeerHello& hello, const PeerCaller& caller,
                               const std::shared_ptr<ReplyStream>& stream) {
  HENGE_RETURN_IF_ERROR(CheckCaller(hello, caller.address));
  const MemberId member(hello.member());
  if (!caller.MayBe(NameOf(member))) {
    return RefuseForeign(hello, caller.address,
                         absl::UnauthenticatedError(absl::StrCat("the caller's certificate does not name ",
                                                                 NameOf(member), ": issue one for that member")));
  }
  std::map<int, std::weak_ptr<ReplyStream>> replaced;
  std::optional<uint64_t> connected;  // another process of this member
  {
    std::lock_guard lock(mutex_);
    if (closed_) return absl::UnavailableError("this node is shutting down");
    LiveProcess& live = processes_[member];
    if (live.process != hello.process() && live.IsConnected()) {
      connected = live.process;
    } else {
      if (std::exchange(live.process, hello.process()) != hello.process()) replaced.swap(live.streams);
      // A process that connects again no longer uses the older connection.
      replaced.insert(live.streams.extract(caller.shard));
      live.streams[caller.shard] = stream;
    }
  }
  if (connected.has_value()) return RefuseSecond(NameOf(member), hello.process(), *connected, caller.address);
  for (const auto& [shard, weak] : replaced) {
    if (const auto older = weak.lock()) older->Abort(absl::CancelledError("replaced by a newer connection"));
  }
  return absl::OkStatus();
}

void PeerServer::Forget(const ReplyStream* stream) {
  std::lock_guard lock(mutex_);
  // A newer stream of the same member stays.
  for (auto& [member, live] : processes_) {
    std::erase_if(live.streams, [stream](const auto& entry) {
      const auto current = entry.second.lock();
      return current == nullptr || current.get() == stream;
    });
  }
  std::erase_if(processes_, [](const auto& entry) { return entry.second.streams.empty(); });
}

void PeerServer::Dispatch(const std::shared_ptr<ReplyStream>& stream, MemberId from, std::optional<int> home,
                          std::vector<std::vector<PeerEdge::Call>> by_shard) {
  for (size_t i = 0; i < by_shard.size(); ++i) {
    if (by_shard[i].empty()) continue;
    if (home == static_cast<int>(i)) {
      edges_[i]->Serve(stream, from, std::move(by_shard[i]));
      continue;
    }
    const size_t count = by_shard[i].size();
    Closure serve = [edge = edges_[i].get(), stream = stream, from, calls = std::move(by_shard[i])]() mutable {
      edge->Serve(std::move(stream), from, std::move(calls));
    };
    // A loop has more urgent work than another loop's.
    if (home.has_value()) {
      shards_[i].loop->Post(std::move(serve));
    } else {
      shards_[i].loop->PostAndHelp(count, std::move(serve));
    }
  }
}

}  // namespace henge
