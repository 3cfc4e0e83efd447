// MemberService answers the calls of this site's members (ControlKind::kSites), mostly by asking the shards.
//
// Owned by the SiteAgent; control loop only.
#pragma once

#include <string>

#include "core/runtime/task_scope.h"
#include "sites/agent/agent_core.h"

namespace henge {

class MemberService {
 public:
  // `core` must outlive the service.
  explicit MemberService(AgentCore& core) : core_(core) {}

  void Serve(MemberId from, const std::string& body, ControlService::ReplyFn reply);

 private:
  Task<void> Reply(MemberId from, MemberMessage message, ControlService::ReplyFn reply);
  Task<std::string> Answer(MemberId from, Delivery delivery);
  Task<std::string> Answer(MemberId from, MissedParcels missed);
  Task<std::string> Answer(MemberId from, Receipt receipt);
  Task<std::string> Answer(MemberId from, StagingNews news);
  Task<std::string> Answer(MemberId from, BarrierOpening opening);
  Task<std::string> Answer(MemberId from, BarrierCall call);
  Task<std::string> Answer(MemberId from, PointNews news);
  Task<std::string> Answer(MemberId from, ReportCall call);
  Task<std::string> Answer(MemberId from, CheckCall call);
  Task<std::string> Answer(MemberId from, StampCall call);
  Task<std::string> Answer(MemberId from, JointCall call);
  Task<std::string> Answer(MemberId from, RootCall call);
  Task<std::string> Answer(MemberId from, StartCall call);

  AgentCore& core_;
  TaskScope tasks_;
};

}  // namespace henge
