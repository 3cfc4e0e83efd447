// One turn of a linearizable key: it loads the key's state, runs some commands, and stores the result on a quorum.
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
  // `held_bytes` sums the sizes of the records held by all turns of the shard. It must outlive this object.
  KeyTurn(SequencerCore& core, TermTable& terms, const RecordKey& key, std::vector<SequencedCallPtr> calls,
          size_t* held_bytes);
  ~KeyTurn();
  KeyTurn(const KeyTurn&) = delete;
  KeyTurn& operator=(const KeyTurn&) = delete;

  // Loads the key, runs the calls and stores the result. After an error the calls have no results, and each call that
  // may have been applied has its `in_doubt` flag set.
  Task<absl::Status> Run();

  const std::vector<SequencedCallPtr>& calls() const { return calls_; }
  // Returns the results for a prefix of calls(). The remaining calls didn't fit, and must run in the key's next turn.
  std::vector<CommandResult>& results() { return results_; }
  const KeyState& state() const { return state_; }

 private:
  absl::Status CheckTerm();
  absl::Status TakeOwnRecord(absl::StatusOr<ReadReply> read);
  std::vector<OpId> Retried() const;
  absl::Status TakeAnswers(const Votes& votes);
  // Runs the calls, and returns the request that a quorum must accept before their results are valid. Returns nullopt
  // if the calls changed nothing and the preceding quorum read has validated the results.
  std::optional<VoteRequest> RunCommands(bool was_read);
  CommandResult RunOne(SequencedCall& call, const CommandContext& context);
  CommandResult Apply(const SequencedCall& call, const CommandContext& context);
  // Returns the reply to `call` if an earlier attempt has run or may have run. Returns nullopt if the call may run.
  std::optional<CommandResult> FindEarlierAttempt(const SequencedCall& call);
  void NoteQuorum(const Votes& votes);
  SequencerTime Now() const;

  SequencerCore& core_;
  TermTable& terms_;
  const RecordKey& key_;
  std::vector<SequencedCallPtr> calls_;
  size_t* const held_bytes_;
  size_t own_bytes_ = 0;  // This turn's part of *held_bytes_.
  const RequestAges::Token age_;
  const Era era_;
  Term term_;
  KeyState state_;
  bool first_use_ = false;
  std::vector<RecentWrite> recalled_;
  MonotonicTime remembered_since_ = MonotonicTime::max();  // A quorum remembers every write to the key since this time.
  std::vector<CommandResult> results_;
  std::vector<ChannelMessage> messages_;
};

}  // namespace henge
