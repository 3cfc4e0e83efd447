// CallPieces reassembles the large calls that other sites send in pieces, and keeps each answer until its caller
// fetches it (S35).
//
// Owned by the LinkService; control loop only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "sites/agent/agent_core.h"

namespace henge {

class CallPieces {
 public:
  // `core` must outlive this object.
  explicit CallPieces(AgentCore& core) : core_(core) {}

  // Take() passes the complete call to `run`, exactly once.
  using Run = std::function<void(const std::string&, ControlService::ReplyFn)>;
  Task<AnswerTo<CallPiece>> Take(SiteId from, CallPiece piece, Run run);
  // Drops the calls that have been idle for too long. Call it periodically.
  void DropAbandoned();

 private:
  struct Call {
    std::map<uint64_t, std::string> pieces;  // Keyed by offset.
    size_t bytes = 0;                        // The total size of `pieces`.
    bool has_begun = false;
    std::string answer;
    Completion<bool> answered;
    MonotonicTime used_at;
  };

  size_t HeldBytes() const;
  static absl::Status Begin(const std::shared_ptr<Call>& call, size_t size, const Run& run);

  AgentCore& core_;
  std::map<std::pair<SiteId, uint64_t>, std::shared_ptr<Call>> calls_;
};

}  // namespace henge
