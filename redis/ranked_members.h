// Reads and changes the members of a list or a stream, and charges the command's work budget for it. Command handlers
// call these functions on the sequencer's loop.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "redis/command_call.h"
#include "redis/pop_arguments.h"

namespace henge {

// Visits the members in `ranks`. Stops after an abort, or when `visit` returns false. `visit` must not change the key.
void VisitRanks(CommandCall& call, std::string_view key, RankSpan ranks, bool backwards, MemberIndex::Visitor visit);
// Returns the first `most` members of `ranks` in the given direction. They stay valid while the command changes the
// key.
std::vector<const Element*> MembersAtRanks(CommandCall& call, std::string_view key, RankSpan ranks,
                                           size_t most = SIZE_MAX, bool backwards = false);

// Both return false if the command has been aborted.
bool WriteRankedMember(CommandCall& call, std::string_view key, KeyType type, std::string_view name,
                       std::string_view value, Keyspace::Winner winner = Keyspace::Winner::kNewest);
bool EraseRankedMember(CommandCall& call, std::string_view key, std::string_view name);

// The maximum number of members that are removed one by one. Removing more would use up most of a command's work
// budget.
inline constexpr size_t kSinglyErasedMembersMax = 200'000;

// Removes the members in `spans`, which must ascend. If that is more than kSinglyErasedMembersMax members and more than
// half of the key's members, it deletes the whole key and writes the remaining members again. A merge with concurrent
// writes then treats the removal like a DEL.
void EraseRanks(CommandCall& call, std::string_view key, std::initializer_list<RankSpan> spans);

}  // namespace henge
