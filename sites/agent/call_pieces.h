// Puts the pieces of other sites' large calls together, and keeps each answer until its caller has asked for it (S35).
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
  // `core` outlives it.
  explicit CallPieces(AgentCore& core) : core_(core) {}

  // `run` gets the whole call, once.
  using Run = std::function<void(const std::string&, ControlService::ReplyFn)>;
  Task<AnswerTo<CallPiece>> Take(SiteId from, CallPiece piece, Run run);
  // To be called now and then.
  void DropAbandoned();

 private:
  struct Call {
    std::map<uint64_t, std::string> pieces;  // by their offsets
    size_t bytes = 0;                        // of these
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
