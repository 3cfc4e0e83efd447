// The peers' side of this node: serves henge.v1.Peer, admits callers, and hands their calls to the shards.
//
// Thread-safe; owned by the process's set-up code, outlives the grpc::Server and the SocketCallers that serve it. The
// hello in its first frame identifies a caller. The server refuses another cluster or protocol, a node that is no
// member, this node itself, and a second live process of a member. It also refuses a cluster state of the same version
// with another content.
//
// A caller may have joined in a version that this node has missed. Until this node's state lists it, it may only call
// the StateKeeper, to bring that version. Then the server checks its certificate and its process, as for any member.
//
// This node calls its peers only on sockets. It still serves the gRPC stream, because a node of 0.4 or 0.5 opens that
// until it has fetched a cluster state of kOldestSpokenLevel: when it founds a cluster, or starts on an empty disk.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include <grpcpp/server_builder.h>
#include <grpcpp/server_context.h>

#include "core/base/figures.h"
#include "core/model/ring/ring.h"
#include "core/runtime/clock.h"
#include "core/runtime/executor.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/tracer.h"
#include "core/runtime/transport.h"
#include "membership/state/state_keeper.h"
#include "node/peer/peer_edge.h"
#include "node/peer/peer_hub.h"
#include "node/peer/peer_session.h"

namespace henge {

struct PeerPort {
  Executor* loop;
  PeerHandler* handler;
};

struct PeerServerFigures : FigureSet {
  SharedCounter second_processes{this, "henge_second_processes_refused_total",
                                 "Connections of a second live process of a member (H5)."};
  SharedCounter foreign{this, "henge_foreign_peers_refused_total",
                        "Connections from another cluster, protocol or state, or from no member (H38, P30)."};
  SharedCounter calls{this, "henge_unknown_calls_refused_total", "Calls of peers that this version doesn't know."};
};

class PeerServer {
 public:
  // `ring` returns the newest ring, on any thread.
  using RingSource = std::function<RingPtr()>;
  PeerServer(PeerIdentity identity, RingSource ring, std::vector<PeerPort> shards, const Clock& clock, Tracer& tracer);
  ~PeerServer();
  PeerServer(const PeerServer&) = delete;
  PeerServer& operator=(const PeerServer&) = delete;

  void Register(grpc::ServerBuilder* builder);

  // `listener` runs, on any thread, when a node of another cluster calls. Set it before the first connection.
  void OnForeign(std::function<void(ClusterId)> listener) { on_foreign_ = std::move(listener); }

  // `admit` lists a new member; `done` may run on any thread. Set it before the first connection.
  using AdmitFn = std::function<void(JoinOrder, Duration budget, StateKeeper::AdmitDone done)>;
  void OnJoin(AdmitFn admit) { admit_ = std::move(admit); }

  // `check` hears of the certificate of each caller. Set it before the first connection.
  void OnCertificate(CertificateCheck check) { check_certificate_ = std::move(check); }
  // UNAVAILABLE if the certificate of this call no longer counts: the caller has to connect again. Any thread.
  absl::Status CheckCertificate(const grpc::CallbackServerContext& context) const;
  absl::Status CheckCertificate(const std::string& remote, const std::string& chain) const;

  // For the stream of a caller: counts its answers among those that all peers have not read. Any thread.
  std::unique_ptr<UnreadReplies::Call> NewUnreadAnswers() {
    return std::make_unique<UnreadReplies::Call>(unread_, nullptr);
  }
  // That stream has ended. Any thread.
  void Forget(const ReplyStream* stream);

  // Any thread.
  const PeerServerFigures& figures() const { return figures_; }
  // The members of which a second live process was refused just now. Any thread.
  std::vector<std::string> SecondProcesses();

  // Whether `member` has a connection to this node. Any thread.
  bool IsConnected(MemberId member);

  // Ends all streams; later ones are refused.
  void Close();

 private:
  friend class PeerSession;
  class Service;
  class Stream;

  struct LiveProcess {
    uint64_t process = 0;
    std::map<int, std::weak_ptr<ReplyStream>> streams;  // by the caller's shard

    // A caller ends all its sockets when one ends, so that of shard 0 stands for all. One loop thus sees both the end
    // of a process and the hello of the next one, in their order.
    bool IsConnected() const;
  };

  absl::Status Admit(const v1::PeerHello& hello, const PeerCaller& caller, const std::shared_ptr<ReplyStream>& stream);
  // OK if the caller at `address` is a member of this cluster, of a compatible version. Else the errors of
  // CheckPeerCluster, among others.
  absl::Status CheckCaller(const v1::PeerHello& hello, const std::string& address);
  // Refuses the gRPC stream in a cluster below kOldestSpokenLevel, where the caller would send older messages for good.
  absl::Status CheckStreamCaller(const v1::PeerHello& hello, const std::string& address);
  absl::Status RefuseForeign(const v1::PeerHello& hello, const std::string& address, absl::Status why);
  absl::Status RefuseSecond(const std::string& name, uint64_t process, uint64_t connected, const std::string& address);
  // `from` is the member's name, or its address if no hello has come yet.
  void NoteBadCall(const std::string& from, const absl::Status& why);
  // With mutex_ not held.
  bool MaySay(RepeatGuard* guard, const std::string& thing);
  std::string NameOf(MemberId member) const;
  // `home` is the shard whose loop calls, if one does.
  void Dispatch(const std::shared_ptr<ReplyStream>& stream, MemberId from, std::optional<int> home,
                std::vector<std::vector<PeerEdge::Call>> by_shard);

  const PeerIdentity identity_;
  const RingSource ring_;
  std::function<void(ClusterId)> on_foreign_;
  AdmitFn admit_;
  CertificateCheck check_certificate_;
  const std::vector<PeerPort> shards_;
  const Clock& clock_;
  Tracer& tracer_;
  const std::string hello_;
  UnreadReplies unread_{kPeerAnswersBytesMax};
  std::vector<std::unique_ptr<PeerEdge>> edges_;
  std::unique_ptr<Service> service_;

  std::mutex mutex_;
  // Protected by mutex_:
  std::map<MemberId, LiveProcess> processes_;
  bool closed_ = false;
  RepeatGuard foreign_said_;
  RepeatGuard second_said_;
  std::map<std::string, MonotonicTime> seconds_;  // when a second process of each member was refused last
  RepeatGuard calls_said_;

  PeerServerFigures figures_;
};

}  // namespace henge
