// One gRPC stream to one node, from its start to its end. It knows frames, not calls.
//
// It is ready once the node has said that it belongs to the client's cluster. No request goes to any other node.
// Owns itself: it deletes itself once every operation that it started has completed. Frames are written one at a time,
// from any thread; all callbacks come on the loop's thread.
#pragma once

#include <grpcpp/client_context.h>
#include <grpcpp/support/async_stream.h>

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "client/src/transport/channel.h"
#include "client/src/transport/io_loop.h"
#include "henge/v1/client.grpc.pb.h"

namespace henge::sdk {

class Session;

class SessionOwner {
 public:
  virtual void OnReady(Session& session) = 0;
  virtual void OnFrame(Session& session, v1::ServerFrame& frame) = 0;
  // The frame of the last Write may be reused, and another one written.
  virtual void OnWritten(Session& session) = 0;
  // Nothing more comes. `why` is never OK.
  virtual void OnEnded(Session& session, absl::Status why) = 0;

 protected:
  ~SessionOwner() = default;
};

class Session {
 public:
  // Connects within `connect_timeout` to a node of `cluster`, a ClusterHeaderValue. The session keeps its owner alive.
  static Session* Start(IoLoop& loop, v1::Kv::Stub& stub, std::shared_ptr<SessionOwner> owner, std::string cluster,
                        const Credentials& credentials, SteadyDuration connect_timeout);

  const std::string& token() const { return token_; }

  // In OnEnded: the cluster to which the node belongs, if it is not the client's; else empty.
  const std::string& foreign_cluster() const { return foreign_cluster_; }

  // From OnReady on: the node's running clock as the stream began (v1::ServerFrame.time_us), or 0 if it didn't say.
  uint64_t node_time_us() const { return node_time_us_; }
  // From OnReady on: how long the node's greeting took.
  SteadyDuration round_trip() const { return round_trip_; }

  // Keeps the session alive for a Write that follows. Call it under the owner's lock.
  void HoldForWrite() { Hold(); }
  // After HoldForWrite; `frame` must not change until OnWritten.
  void Write(const v1::ClientFrame& frame);

  // Ends the stream early; OnEnded comes soon.
  void Cancel() { context_.TryCancel(); }

  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

 private:
  // An operation's tag: calls a member function of the session.
  class Tag final : public IoTag {
   public:
    Tag(Session& session, void (Session::*done)(bool)) : session_(session), done_(done) {}
    void Complete(bool ok) override {
      (session_.*done_)(ok);
      session_.Release();
    }

   private:
    Session& session_;
    void (Session::*done_)(bool);
  };

  Session(IoLoop& loop, std::shared_ptr<SessionOwner> owner, std::string cluster)
      : loop_(loop), owner_(std::move(owner)), cluster_(std::move(cluster)) {}
  ~Session() = default;

  void Hold() {
    operations_.fetch_add(1, std::memory_order_relaxed);
    loop_.OperationStarts();
  }
  void Release();
  // After Hold().
  void Read();
  void Finish();

  // Whether the node has proved that it belongs to the client's cluster. If not, sets refusal_.
  bool CheckCluster();
  void TakeTime();

  void OnStarted(bool ok);
  void OnGreeted(bool ok);
  void OnRead(bool ok);
  void OnWriteDone(bool ok);
  void OnFinished(bool ok);
  void OnConnectTimeout(bool ok);

  IoLoop& loop_;
  std::shared_ptr<SessionOwner> owner_;
  const std::string cluster_;
  std::string token_;  // that the stream has shown
  std::string foreign_cluster_;
  uint64_t node_time_us_ = 0;
  SteadyTime started_at_;  // when the stream was open, after any dialling
  SteadyDuration round_trip_{0};
  absl::Status refusal_;  // why the client ended the stream, if it did
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::ClientFrame, v1::ServerFrame>> stream_;
  grpc::Alarm connect_alarm_;
  v1::ServerFrame incoming_;
  grpc::Status status_;
  std::atomic<int> operations_{0};
  bool connected_ = false;
  bool timed_out_ = false;
  bool finishing_ = false;

  Tag started_{*this, &Session::OnStarted};
  Tag greeted_{*this, &Session::OnGreeted};
  Tag read_{*this, &Session::OnRead};
  Tag written_{*this, &Session::OnWriteDone};
  Tag finished_{*this, &Session::OnFinished};
  Tag connect_timeout_{*this, &Session::OnConnectTimeout};
};

}  // namespace henge::sdk
