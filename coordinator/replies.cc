#include "coordinator/replies.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/release_level.h"

namespace henge {

ClientReply MakeReply(const CoordinatorCore& core, absl::Status status, MutationOutcome outcome) {
  ClientReply reply;
  reply.status = std::move(status);
  reply.outcome = outcome;
  reply.facts.state_version = core.ring->version();
  reply.facts.coordinator = core.options.self;
  reply.facts.fallback_available =
      core.hints != nullptr && core.ring->state().members.size() > core.ring->state().replicas;
  return reply;
}

std::string SealForClient(const CoordinatorCore& core, const RecordKey& key, Context context) {
  context.era = core.ring->state().level >= kLevelOfEras ? core.EraOf(key.partition) : Era();
  if (core.ring->state().level < kLevelOfReplacingWrites) {
    // The release before has no form for it. An empty context tells the client that it has to read the key.
    if (context.own.has_value()) return {};
    context.without_owner = false;
  }
  if (core.ring->state().level < kLevelOfWholeContexts) context.shown.reset();
  std::string sealed = SealContext(context, core.ring->cluster(), key.bucket, key.key);
  return sealed.empty() ? ContextOfNothing(core.ring->state().level) : sealed;
}

std::string ContextOfNothing(ReleaseLevel level) {
  return std::string(level >= kLevelOfWholeContexts ? kCoversNothing : std::string_view());
}

absl::Status CutOffError() {
  return absl::UnavailableError("this node is cut off from most owners of the key: ask another owner");
}

void NoteEarlierAttempt(ClientReply* reply) {
  const bool is_sequenced = reply->facts.linearizable || reply->facts.typed;
  const bool by_sequencer = is_sequenced && (reply->facts.needed > 0 || absl::IsAborted(reply->status));
  const bool speaks_for_all = absl::IsInvalidArgument(reply->status) || by_sequencer;
  if (reply->outcome != MutationOutcome::kNotApplied || speaks_for_all) return;
  reply->outcome = MutationOutcome::kUnknown;
  reply->status = absl::Status(
      reply->status.code(),
      absl::StrCat(reply->status.message(), "; this attempt wrote nothing, but an earlier one may have been applied"));
}

absl::Status UnconfirmedError(const ClusterState& state, MemberId awaited) {
  const std::string name = state.NameOf(awaited);
  const std::string give_up =
      state.version == StateVersion(1)
          ? absl::StrCat("if it has never started, run 'henge cluster bootstrap --without ", name, "'")
          : absl::StrCat("if it is lost for good, run 'henge cluster remove ", name, " --force'");
  return absl::FailedPreconditionError(
      absl::StrCat("its copy is new, and counts for strict reads only after anti-entropy with ", name,
                   ", which may hold the only copy of a write: start ", name, " or, ", give_up));
}

absl::Status QuorumError(bool timed_out, int needed, const std::string& text) {
  const char* advice = needed > 1 ? "; start those that are missing, or ask for fewer replicas" : "";
  if (timed_out) return absl::DeadlineExceededError(absl::StrCat("the time ran out: ", text, advice));
  return absl::UnavailableError(absl::StrCat("the quorum is out of reach: ", text, advice));
}

}  // namespace henge
