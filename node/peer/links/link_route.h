// The calls to one link port of another site, and the connection that carries them.
//
// Neither TCP nor gRPC notices in time that a silent cut is over: their pauses grow with its length. So while calls get
// no answer, the route dials anew at short intervals, and the first connection that answers takes over. Silence alone
// ends no call, since a large message on a narrow link looks the same. A route without calls dials nothing.
//
// Owned by the LinkCaller; only on the LinkThread. It may be destroyed once it is idle().
#pragma once

#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include <grpcpp/client_context.h>

#include "node/peer/links/link_connection.h"
#include "node/peer/links/link_security.h"
#include "node/peer/links/link_thread.h"

namespace henge {

// A connection whose calls have had no answer for so long may be broken.
inline constexpr Duration kLinkSilenceMax = std::chrono::seconds(1);
inline constexpr Duration kLinkDialInterval = std::chrono::milliseconds(300);
// A dial takes four round trips.
inline constexpr Duration kLinkDialTimeMax = std::chrono::seconds(4);

class LinkRoute {
 public:
  // `security` outlives the route. `on_idle` runs whenever the last call or dial has ended.
  LinkRoute(LinkTarget to, const LinkSecurity& security, LinkThread& thread, Closure on_idle);
  ~LinkRoute();
  LinkRoute(const LinkRoute&) = delete;
  LinkRoute& operator=(const LinkRoute&) = delete;

  // As SiteLinks::Call(), but `done` runs on this thread, and perhaps at once.
  void Call(std::string request, MonotonicTime deadline, SiteLinks::Callback done);
  // Makes all calls and dials end soon. No call may follow.
  void Close(const absl::Status& why);

  bool idle() const { return waiting_.empty() && sent_.empty() && dials_.empty(); }
  MonotonicTime used_at() const { return used_at_; }

 private:
  using ConnectionPtr = std::shared_ptr<LinkConnection>;

  struct Exchange {
    v1::LinkMessage request;
    MonotonicTime deadline;
    SiteLinks::Callback done;
    // Once it is sent:
    ConnectionPtr connection;
    grpc::ClientContext context;
    v1::LinkMessage reply;
    absl::Status given_up;  // why the route has cancelled it
  };
  struct Dial {
    MonotonicTime begun;
    ConnectionPtr connection;
    grpc::ClientContext context;
    v1::LinkProbe request;
    v1::LinkProbe reply;
    bool given_up = false;
  };

  void SendWaiting();
  void FailWaiting(const absl::Status& why);
  void GiveUpSent(const absl::Status& why);
  void OnAnswer(std::list<Exchange>::iterator call, const grpc::Status& status);
  absl::StatusOr<std::string> ResultOf(Exchange& call, const grpc::Status& status);

  void BeginDial();
  void EndDials();
  void OnDialled(std::list<Dial>::iterator dial, const grpc::Status& status);
  void TakeOver(Dial& dial);

  // Does what is due, and sets the timer for the rest.
  void Advance();
  std::optional<MonotonicTime> NextDial() const;
  std::string AboutPort(const std::string& what) const;
  absl::Status NoAnswer() const;

  const LinkTarget to_;
  const LinkSecurity& security_;
  LinkThread& thread_;
  Closure on_idle_;

  ConnectionPtr connection_;                   // null: there is none that works
  std::optional<MonotonicTime> silent_since_;  // the first call on it after its last answer
  std::list<Exchange> waiting_;                // for a connection
  std::list<Exchange> sent_;                   // also on former connections
  std::list<Dial> dials_;
  std::optional<MonotonicTime> dialling_since_;  // without an answer on any connection
  MonotonicTime dials_from_{};
  MonotonicTime used_at_;
  bool closed_ = false;
  std::optional<TimerId> timer_;
  MonotonicTime timer_at_{};
};

}  // namespace henge
