// How scores are read from words and written to sorted sets. A function that fails has replied.
//
// A score is stored as the shortest decimal text that gives it back, and an integer up to 2^53 as its digits.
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

// Word `at`: infinite perhaps, but a number.
std::optional<double> ReadDouble(CommandCall& call, size_t at, std::string_view error = kNotAFloat);

std::string StoredScore(double score);

// The options of ZADD.
struct ScoreOptions {
  bool only_new = false;
  bool only_existing = false;
  bool only_greater = false;
  bool only_less = false;
  bool count_changes = false;
  bool increment = false;  // of one member

  // Sets the option that `word` names. False if it names none.
  bool Take(std::string_view word);
  // The same for those that GEOADD has too.
  bool TakeBasic(std::string_view word);
};

// The rest of ZADD after its words are read, with its event and its reply.
void AddScores(CommandCall& call, std::span<const ScoredName> members, const ScoreOptions& options);

// Replaces `key` by a set or sorted set, or removes it if there are no members. Replies with their number.
void StoreMembers(CommandCall& call, std::string_view key, KeyType type, std::span<const ScoredName> members,
                  std::string_view event);
// The first step of that, with the event "new" or "del". Whether there is something to write then.
bool ClearDestination(CommandCall& call, std::string_view key, size_t members);

}  // namespace henge
