// One turn of a linearizable key: loads its state, runs some commands on it, and has a quorum take the result.
//
// Lives in the coroutine of the key's queue, on the shard's loop. A key has one turn at a time. A turn takes one round
// trip, and one more if the key has no record of the present term (T22).
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/model/messages/key_commands.h"
#include "sequencer/terms/sequencer_core.h"
#include "sequencer/terms/term_table.h"
#include "sequencer/terms/vote_round.h"

namespace henge {

class KeyTurn {
 public:
  // `held_bytes` counts the values of all turns of the shard, and outlives this object.
  KeyTurn(SequencerCore& core, TermTable& terms, const RecordKey& key, std::vector<SequencedCallPtr> calls,
          size_t* held_bytes);
  ~KeyTurn();
  KeyTurn(const KeyTurn&) = delete;
  KeyTurn& operator=(const KeyTurn&) = delete;

  // After an error the calls have no results. Those that may have been applied are marked as in doubt.
  Task<absl::Status> Run();

  const std::vector<SequencedCallPtr>& calls() const { return calls_; }
  // Of the first calls. The others have found no room in this turn.
  std::vector<CommandResult>& results() { return results_; }
  const KeyState& state() const { return state_; }

 private:
  absl::Status CheckTerm();
  absl::Status TakeOwnRecord(absl::StatusOr<ReadReply> read);
  std::vector<OpId> Retried() const;
  absl::Status TakeAnswers(const Votes& votes);
  // The request that makes the results hold. None if the quorum that was read does.
  std::optional<VoteRequest> RunCommands(bool was_read);
  CommandResult RunOne(SequencedCall& call, const CommandContext& context);
  CommandResult Apply(const SequencedCall& call, const CommandContext& context);
  // The reply to `call` if it must not run: an earlier attempt has, or may have.
  std::optional<CommandResult> FindEarlierAttempt(const SequencedCall& call);
  void NoteQuorum(const Votes& votes);
  SequencerTime Now() const;

  SequencerCore& core_;
  TermTable& terms_;
  const RecordKey& key_;
  std::vector<SequencedCallPtr> calls_;
  size_t* const held_bytes_;
  size_t own_bytes_ = 0;  // of *held_bytes_
  const RequestAges::Token age_;
  const Era era_;
  Term term_;
  KeyState state_;
  bool first_use_ = false;
  std::vector<RecentWrite> recalled_;
  MonotonicTime remembered_since_ = MonotonicTime::max();  // by a quorum
  std::vector<CommandResult> results_;
  std::vector<ChannelMessage> messages_;
};

}  // namespace henge
