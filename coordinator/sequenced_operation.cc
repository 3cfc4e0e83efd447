#include "coordinator/sequenced_operation.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/replies.h"
#include "core/model/messages/key_commands.h"

namespace henge {
namespace {

int HopsOf(Via via) {
  if (via == Via::kClient) return 0;
  return via == Via::kForwarded ? 1 : 2;
}

}  // namespace

absl::Status MakeCommand(const CheckedRequest& checked, ClientRequest* request) {
  if (checked.typed) {
    request->consistency = {.mode = checked.strict ? QuorumMode::kStrict : QuorumMode::kSloppy};
    return absl::OkStatus();
  }
  if (request->consistency.has_quorum && checked.quorum != checked.majority) {
    return absl::InvalidArgumentError(absl::StrCat(IsMutation(request->op) ? "w" : "r", " = ", checked.quorum,
                                                   " doesn't fit the linearizable bucket '", request->bucket,
                                                   "', which always uses a majority: leave the quorum out"));
  }
  request->consistency = {};
  const bool replaces = std::exchange(request->replace, false);
  if (request->op == ClientOp::kPut && request->context.empty() && !replaces && !request->keeps_unseen) {
    return absl::InvalidArgumentError(
        absl::StrCat("a blind put would leave a sibling, and the linearizable bucket '", request->bucket,
                     "' keeps none: put without 'blind', or use the operation Set. A context that covers no value, "
                     "such as that of a touch, makes a put blind too"));
  }
  const bool by_context = request->op == ClientOp::kPut || request->op == ClientOp::kDelete;
  if (by_context && request->condition != KeyCondition::kNone) {
    return absl::InvalidArgumentError("a put or a delete takes no condition: use the operation Set or DeleteIf");
  }
  if (by_context) {
    request->op = request->op == ClientOp::kPut ? ClientOp::kSet : ClientOp::kDeleteIf;
    request->version = checked.context.hlc_max;
    const bool compares = !request->context.empty() || request->if_unchanged || request->keeps_unseen;
    if (compares) request->condition = request->version == 0 ? KeyCondition::kAbsent : KeyCondition::kVersion;
  }
  request->context.clear();
  request->keeps_unseen = false;
  request->supersedes = {};
  return CheckCommand(*request);
}

Task<ClientReply> RunSequenced(CorePtr core, ClientRequest request, CheckedRequest checked, Via via) {
  // A touch shows no value, so its reply must cover none that the client has not seen (P52).
  const bool is_touch = request.op == ClientOp::kTouch || request.op == ClientOp::kPersist;
  const std::string known = is_touch ? request.context : std::string();
  if (absl::Status made = MakeCommand(checked, &request); !made.ok()) {
    co_return MakeReply(*core, std::move(made), MutationOutcome::kNotApplied);
  }
  const ClientOp op = request.op;
  const auto call = std::make_shared<SequencedCall>();
  call->request = std::move(request);
  call->key = checked.key;
  call->deadline = checked.deadline;
  call->hops = HopsOf(via);
  co_await core->sequencer->Serve(call);
  ClientReply reply = std::move(static_cast<ClientReply&>(call->reply));
  reply.facts.state_version = core->ring->version();
  reply.facts.linearizable = true;
  if (via != Via::kClient || reply.facts.needed == 0) co_return reply;
  const ReleaseLevel level = core->ring->state().level;
  if (IsLockOp(op)) {
    reply.context = ContextOfNothing(level);
    co_return reply;
  }
  const uint64_t version = op == ClientOp::kDeleteIf && reply.status.ok() ? 0 : reply.version;
  reply.siblings = version == 0 ? 0 : 1;
  reply.context = SealContext({.hlc_max = version}, core->ring->cluster(), checked.key.bucket, checked.key.key);
  if (is_touch && level >= kLevelOfWholeContexts) reply.context = known.empty() ? ContextOfNothing(level) : known;
  co_return reply;
}

bool PrepareJob(CoordinatorCore& core, Via via, MonotonicTime now, SequencedCall* call) {
  ClientRequest& request = call->request;
  absl::StatusOr<CheckedRequest> checked = CheckRequest(request, *core.ring, core.options, now);
  if (absl::Status made = checked.ok() ? MakeCommand(*checked, &request) : checked.status(); !made.ok()) {
    call->reply = {MakeReply(core, std::move(made), MutationOutcome::kNotApplied)};
    return false;
  }
  if (IsMutation(request.op) && request.op_id.IsNone()) {
    request.op_id = {core.env.random.Next64(), core.env.random.Next64()};
  }
  call->key = std::move(checked->key);
  call->deadline = checked->deadline;
  call->hops = HopsOf(via);
  call->typed = checked->typed;
  return true;
}

void NoteFactsOfJob(const CoordinatorCore& core, SequencedCall* call) {
  ReplyFacts& facts = call->reply.facts;
  facts.state_version = core.ring->version();
  facts.typed = call->typed;
  facts.linearizable = !call->typed;
}

}  // namespace henge
