// Reads and changes the members of a list or a stream, and counts that work. For handlers, on the sequencer's loop.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "redis/command_call.h"
#include "redis/pop_arguments.h"

namespace henge {

// Ends early after an abort, or when `visit` returns false. That must not change the key.
void VisitRanks(CommandCall& call, std::string_view key, RankSpan ranks, bool backwards, MemberIndex::Visitor visit);
// The first `most` in that direction. They stay valid while the command changes the key.
std::vector<const Element*> MembersAtRanks(CommandCall& call, std::string_view key, RankSpan ranks,
                                           size_t most = SIZE_MAX, bool backwards = false);

// Both return false after an abort.
bool WriteRankedMember(CommandCall& call, std::string_view key, KeyType type, std::string_view name,
                       std::string_view value, Keyspace::Winner winner = Keyspace::Winner::kNewest);
bool EraseRankedMember(CommandCall& call, std::string_view key, std::string_view name);

// To remove more one by one would take most of a command's steps.
inline constexpr size_t kSinglyErasedMembersMax = 200'000;

// `spans` ascend. Beyond kSinglyErasedMembersMax it deletes the key and writes the others again, if those are fewer.
// That merges as DEL does.
void EraseRanks(CommandCall& call, std::string_view key, std::initializer_list<RankSpan> spans);

}  // namespace henge
