// Replies and errors that several operations share.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "coordinator/coordinator_core.h"
#include "core/model/messages/messages.h"
#include "core/model/ring/record_key.h"
#include "core/model/versions/context.h"

namespace henge {

// A reply with the facts that every reply has.
ClientReply MakeReply(const CoordinatorCore& core, absl::Status status, MutationOutcome outcome);

// The bytes of `context` for the client, with the partition's present era.
std::string SealForClient(const CoordinatorCore& core, const RecordKey& key, Context context);

// The context for a client that has seen nothing of the key. Nodes of release 0.6 know only the empty one for that.
std::string ContextOfNothing(ReleaseLevel level);

// For a sloppy request whose client can ask an owner that may reach the majority (P66).
absl::Status CutOffError();

// Changes the reply to a refused mutation if an earlier attempt may have been applied. The outcome is then unknown, and
// the text says so (P13). Errors of the request itself stay, because the earlier attempts had them too. The verdict
// of a sequencer also stays, because it comes after a search that finds each earlier attempt.
void NoteEarlierAttempt(ClientReply* reply);

// After a quorum was not met: UNAVAILABLE if it is out of reach, DEADLINE_EXCEEDED if time ran out first. `needed` is
// the quorum that the client asked for, or 1 if a smaller quorum would not help.
absl::Status QuorumError(bool timed_out, int needed, const std::string& text);

// Why a strict request doesn't count the answer of a replica that waits for the owner `awaited` (P15).
absl::Status UnconfirmedError(const ClusterState& state, MemberId awaited);

}  // namespace henge
