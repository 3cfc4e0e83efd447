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

// Changes the reply to a refused mutation if an earlier attempt may have been applied. The outcome is then unknown, and
// the text says so (P13). Errors of the request itself stay, because the earlier attempts had them too. ABORTED also
// stays, because it comes after a search for the earlier attempts, as does each verdict of a sequencer.
void NoteEarlierAttempt(ClientReply* reply);

// After a quorum was not met: UNAVAILABLE if it is out of reach, DEADLINE_EXCEEDED if time ran out first. `needed` is
// the quorum that the client asked for, or 1 if a smaller quorum would not help.
absl::Status QuorumError(bool timed_out, int needed, const std::string& text);

// Why a strict request doesn't count the answer of a replica that waits for the owner `awaited` (P15).
absl::Status UnconfirmedError(const ClusterState& state, MemberId awaited);

}  // namespace henge
