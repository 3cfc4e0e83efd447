// Parses scores from a command's arguments, and writes them to sorted sets. A function that fails has written the error
// reply.
//
// A score is stored as the shortest decimal text that parses back to it. An integer below 2^53 is stored as plain
// digits.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "redis/command_call.h"

namespace henge {

struct ScoredName {
  double score = 0;
  std::string_view name;
};

// Parses word `at` as a double, infinity included. Otherwise replies with `error`.
std::optional<double> ReadDouble(CommandCall& call, size_t at, std::string_view error = kNotAFloat);

std::string StoredScore(double score);

// The options of ZADD.
struct ScoreOptions {
  bool only_new = false;
  bool only_existing = false;
  bool only_greater = false;
  bool only_less = false;
  bool count_changes = false;
  bool increment = false;  // INCR, which takes exactly one member.

  // Sets the option that `word` names. Returns false if it names none.
  bool Take(std::string_view word);
  // Like Take, but only for NX, XX and CH, which GEOADD has too.
  bool TakeBasic(std::string_view word);
};

// Runs ZADD once its words are parsed: writes the scores, publishes the event, and replies.
void AddScores(CommandCall& call, std::span<const ScoredName> members, const ScoreOptions& options);

// Replaces `key` by a set or sorted set, or removes it if there are no members. Replies with the number of members.
void StoreMembers(CommandCall& call, std::string_view key, KeyType type, std::span<const ScoredName> members,
                  std::string_view event);
// Prepares `key` for a stored result of `members` members: deletes it, publishes "new" or "del", and replies with that
// number. Returns whether there is anything to write.
bool ClearDestination(CommandCall& call, std::string_view key, size_t members);

}  // namespace henge
