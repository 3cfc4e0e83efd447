// A LinkRoute carries the calls to one link port of another site, and manages their connection.
//
// TCP and gRPC are slow to notice that a network partition has healed, because their backoff grows while it lasts. So
// while calls get no reply, the route dials again at short intervals, and the first connection that answers takes over.
// A call doesn't fail just because no reply comes, since a large message on a slow link looks the same. A route without
// calls doesn't dial.
//
// The LinkCaller owns it, and it runs on the LinkThread. It may be destroyed once it is idle().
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
#include "platform/names/name_lookup.h"

namespace henge {

// The route suspects its connection, and dials a new one, after calls have had no reply for this long.
inline constexpr Duration kLinkSilenceMax = std::chrono::seconds(1);
inline constexpr Duration kLinkDialInterval = std::chrono::milliseconds(300);
// The timeout of a dial, which takes four round trips.
inline constexpr Duration kLinkDialTimeMax = std::chrono::seconds(4);

class LinkRoute {
 public:
  // `security` outlives the route. `on_idle` runs whenever the last call or dial has ended.
  LinkRoute(LinkTarget to, const LinkSecurity& security, LinkThread& thread, Closure on_idle);
  ~LinkRoute();
  LinkRoute(const LinkRoute&) = delete;
  LinkRoute& operator=(const LinkRoute&) = delete;

  // Acts as SiteLinks::Call(), except that `done` runs on the LinkThread, possibly before this method returns.
  void Call(std::string request, MonotonicTime deadline, SiteLinks::Callback done);
  // Fails all calls with `why` and cancels all dials. Calls and dials in flight end only once gRPC reports their
  // cancellation. Call() must not be used afterwards.
  void Close(const absl::Status& why);

  bool idle() const { return waiting_.empty() && sent_.empty() && dials_.empty(); }
  MonotonicTime used_at() const { return used_at_; }

 private:
  using ConnectionPtr = std::shared_ptr<LinkConnection>;

  struct Exchange {
    v1::LinkMessage request;
    MonotonicTime deadline;
    SiteLinks::Callback done;
    // The fields below are used once the call is sent.
    ConnectionPtr connection;
    grpc::ClientContext context;
    v1::LinkMessage reply;
    absl::Status given_up;  // The reason why the route cancelled the call, or OK if it didn't.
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

  // Expires, sends and dials whatever is due, and sets the timer for the next such event.
  void Advance();
  std::optional<MonotonicTime> NextDial() const;
  std::string AboutPort(const std::string& what) const;
  absl::Status NoAnswer() const;

  const LinkTarget to_;
  const LinkSecurity& security_;
  LinkThread& thread_;
  Closure on_idle_;

  ConnectionPtr connection_;                   // The connection for new calls, or null if none works.
  std::optional<MonotonicTime> silent_since_;  // The time of the first call on connection_ since its last reply.
  std::list<Exchange> waiting_;                // The calls that wait for a connection.
  std::list<Exchange> sent_;                   // The calls in flight, including those on former connections.
  std::list<Dial> dials_;
  std::optional<NameLookup> lookup_;             // The look-up of the address for the next dial.
  std::optional<MonotonicTime> dialling_since_;  // The start of the first dial since any connection last answered.
  MonotonicTime dials_from_{};                   // The earliest time for the next dial.
  MonotonicTime used_at_;
  bool closed_ = false;
  std::optional<TimerId> timer_;
  MonotonicTime timer_at_{};
};

}  // namespace henge
