// LinkService serves the calls of other sites. These calls can reach only the site map and the shared buckets (S5).
//
// Owned by the SiteAgent; control loop only.
#pragma once

#include <optional>
#include <string>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"
#include "sites/agent/call_pieces.h"
#include "sites/agent/distributor.h"
#include "sites/agent/link_watch.h"

namespace henge {

class LinkService {
 public:
  using ReplyFn = ControlService::ReplyFn;

  // All arguments must outlive the service.
  LinkService(AgentCore& core, LinkWatch& watch, Distributor& distributor)
      : core_(core), watch_(watch), distributor_(distributor) {}

  // Serves one call from the link port. Implements Node::ServeLink.
  void Serve(const std::optional<std::string>& caller, const std::string& request, ReplyFn reply,
             bool was_in_pieces = false);

 private:
  using Bytes = absl::StatusOr<std::string>;
  struct Caller {
    SiteId site;
    std::optional<std::string> certificate;  // The site name in the caller's certificate.
  };

  absl::Status CheckCaller(const std::optional<std::string>& caller, const LinkMessage& message) const;
  Task<void> Reply(Caller from, LinkMessage message, size_t bytes, ReplyFn reply);
  Task<Bytes> Answer(const Caller* from, Probe probe);
  Task<Bytes> Answer(const Caller* from, Heartbeat heartbeat);
  Task<Bytes> Answer(const Caller* from, MapExchange exchange);
  Task<Bytes> Answer(const Caller* from, Shipment shipment);
  Task<Bytes> Answer(const Caller* from, JointCall call);
  Task<Bytes> Answer(const Caller* from, ShareCheck check);
  Task<Bytes> Answer(const Caller* from, HomeChange change);
  Task<Bytes> Answer(const Caller* from, CutShipment shipment);
  Task<Bytes> Answer(const Caller* from, CallPiece piece);
  Task<Bytes> Answer(const Caller* from, ReverseCheck check);
  // Records in the cluster state that the caller's site is upgraded, unless the state already says so (S6).
  Task<void> NoteLevel(LinkHeader header);

  AgentCore& core_;
  LinkWatch& watch_;
  Distributor& distributor_;
  size_t bytes_in_progress_ = 0;
  CallPieces pieces_{core_};
  bool notes_level_ = false;
  TaskScope tasks_;
};

}  // namespace henge
