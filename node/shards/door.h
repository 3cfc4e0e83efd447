// The door of a node: the one way in for clients' requests, whatever protocol brings them.
//
// It decides whether this node serves clients, whom, and what each may do. Owned by the node; any thread. Node and
// Shard take a client's request only inside a Pass. Only the door makes one, after it has checked the caller's role for
// that very request. So a front end that forgets the check doesn't compile.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/dispatch/command_rights.h"
#include "core/base/ids.h"
#include "core/base/status_macros.h"
#include "core/model/messages/access_rules.h"
#include "core/model/messages/command_message.h"
#include "core/model/messages/messages.h"
#include "core/runtime/clock.h"
#include "core/runtime/tracer.h"

namespace henge {

// The client that sent a request.
struct Caller {
  std::string_view protocol;  // such as "stream"
  std::string_view address;
  std::string_view name = {};            // that it has proved by a certificate or a token; empty: none
  const Principal* principal = nullptr;  // null: the access rules don't know it, or there are none
  std::string_view lapsed = {};          // why its certificate no longer counts; empty: it does, or there is none
};

class Door;
struct RangeQuery;
struct ScanQuery;
struct WatchQuery;

// A request that its caller may make. It can be read, but neither changed nor copied.
template <class Request>
class Pass {
 public:
  Pass(Pass&&) noexcept = default;
  Pass& operator=(Pass&&) noexcept = default;

  const Request& request() const { return request_; }

 private:
  friend class Visit;
  friend class Node;
  friend class Shard;
  Pass(Request&& request, MonotonicTime entered_at) : request_(std::move(request)), entered_at_(entered_at) {}

  Request request_;
  MonotonicTime entered_at_;
  std::unique_ptr<const CommandRights> rights_;  // of a CommandRequest
};

// A caller whom this node serves at the moment, for the requests of one call or one batch. It admits nothing by itself.
// It must not outlive the door, nor what the Caller refers to.
class Visit {
 public:
  // Errors as Door::CheckRight().
  absl::StatusOr<Pass<ClientRequest>> Admit(ClientRequest&& request) const;
  absl::StatusOr<Pass<ScanQuery>> Admit(ScanQuery&& query) const;
  absl::StatusOr<Pass<RangeQuery>> Admit(RangeQuery&& query) const;
  // A watch lasts: its front end has to ask for a pass again before it sends anything.
  absl::StatusOr<Pass<WatchQuery>> Admit(WatchQuery&& query) const;
  // Fails only for a caller whom the rules don't know. A command for which it lacks the role gets the reply NOPERM.
  absl::StatusOr<Pass<CommandRequest>> Admit(CommandRequest&& request) const;

 private:
  friend class Door;
  Visit(const Door& door, const Caller& caller, MonotonicTime now) : door_(&door), caller_(caller), entered_at_(now) {}

  const Door* door_;
  Caller caller_;
  MonotonicTime entered_at_;
};

// The access rules of a node. All functions may run on any thread.
struct DoorAccess {
  // The newest rules. Without the function every client may do everything.
  std::function<AccessRulesPtr()> rules;
  // Hears of each request that was denied, and of each one that needs Role::kAdmin.
  std::function<void(const Caller&, const Need&, const absl::Status& verdict)> audit;
  // An error if the PEM certificate `chain`, which the connection from `address` has shown, no longer counts.
  std::function<absl::Status(const std::string& address, const std::string& chain)> certificate;
};

class Door {
 public:
  // An error while another process of this member may live: two must not both answer clients (P7, H5). Any thread.
  // Without the function, there is no other process.
  using OnlyProcess = std::function<absl::Status()>;
  Door(Clock& clock, Tracer& tracer, OnlyProcess only_process = nullptr, DoorAccess access = {})
      : clock_(clock), tracer_(tracer), only_process_(std::move(only_process)), access_(std::move(access)) {}

  // UNAVAILABLE, saying why, if this node doesn't serve the caller now.
  absl::StatusOr<Visit> Enter(const Caller& caller) const;
  // Enter() and Visit::Admit() for a single request.
  template <class Request>
  absl::StatusOr<Pass<Request>> Admit(const Caller& caller, Request request) const {
    HENGE_ASSIGN_OR_RETURN(const Visit visit, Enter(caller));
    return visit.Admit(std::move(request));
  }

  // Whether the caller has a right; for the requests of operators, which need no Pass. UNAUTHENTICATED: the client has
  // proved no name; PERMISSION_DENIED: it lacks the role; UNAVAILABLE: its certificate has lapsed, and it has to
  // connect again.
  absl::Status CheckRight(const Caller& caller, const Need& need) const;
  // As DoorAccess::certificate. The error belongs into Caller::lapsed.
  absl::Status CheckCertificate(const std::string& address, const std::string& chain) const {
    return access_.certificate == nullptr ? absl::OkStatus() : access_.certificate(address, chain);
  }
  // By which callers are known. Null: there are none, and everybody may do everything.
  AccessRulesPtr rules() const { return access_.rules == nullptr ? nullptr : access_.rules(); }

  // The answer that any caller would get now: OK, or why this node serves no client.
  absl::Status Check() const;

  // This member has left the cluster in order (P19). Admits no client from now on. Any thread.
  void NoteLeft() { left_.store(true, std::memory_order_relaxed); }
  bool left() const { return left_.load(std::memory_order_relaxed); }

  // The cluster of a peer shuts this node out (ShutsOut): it is no member any more, or has the state from before a
  // recovery (P32). For a while the door admits no client: no other member would ever see the write that this node
  // acknowledges.
  void NoteShutOut(MemberId by, const absl::Status& refusal);
  // Whether a peer said lately that this node is no member any more.
  bool given_up() const { return IsAhead(given_up_until_); }

  // Lets nobody in from now on: the node is shutting down.
  void Close() { closed_.store(true, std::memory_order_relaxed); }

 private:
  bool IsAhead(const std::atomic<MonotonicTime>& time) const;

  Clock& clock_;
  Tracer& tracer_;
  const OnlyProcess only_process_;
  const DoorAccess access_;
  std::atomic<MonotonicTime> given_up_until_{};
  std::atomic<MonotonicTime> outdated_until_{};
  std::atomic<bool> left_ = false;
  std::atomic<bool> closed_ = false;
};

}  // namespace henge
