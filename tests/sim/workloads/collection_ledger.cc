#include "tests/sim/workloads/collection_ledger.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace henge::sim {
namespace {

constexpr const char* kCollectionNames[] = {"set", "zset", "list", "stream", "cleared", "scores", "visitors"};
constexpr size_t kMemberPadding = 900;
// This many increments in a row go to the same member, so that both sides of a network partition create that member.
constexpr int kIncrementsOfMember = 6;

constexpr char kReadGroupScript[] =
    "redis.pcall('xgroup', 'create', KEYS[1], 'g', 0, 'mkstream') "
    "local read = redis.call('xreadgroup', 'group', 'g', 'c', 'count', ARGV[1], 'streams', KEYS[1], '>') "
    "return read and read[1][2] or {}";

std::string NameOfMember(int member) { return absl::StrCat(member, std::string(kMemberPadding, '.')); }

// Appends all members in `reply` to `members`, however deeply they are nested.
void CollectMembers(const RespValue& reply, std::vector<int>* members) {
  if (reply.text.size() > kMemberPadding) members->push_back(std::stoi(reply.text));
  for (const RespValue& element : reply.elements) CollectMembers(element, members);
}

std::vector<int> MembersIn(const RespValue& reply) {
  std::vector<int> members;
  CollectMembers(reply, &members);
  return members;
}

}  // namespace

CollectionLedger::CollectionLedger(const std::string& tag, Kind kind, Violations* violations)
    : kind_(kind), key_(tag + kCollectionNames[static_cast<size_t>(kind)]), violations_(violations) {}

void CollectionLedger::Expect(bool holds, int member, const char* what) {
  if (!holds) violations_->push_back({"I33", absl::StrCat(key_, ": ", what, ": member ", member)});
}

TypedStep CollectionLedger::Change(SimRandom& random) {
  if (kind_ == Kind::kCleared && random.OneIn(6)) return Clear();
  return kind_ < Kind::kCleared && random.OneIn(2) ? Pop(static_cast<int>(1 + random.Below(3))) : Add(random);
}

TypedStep CollectionLedger::Add(SimRandom& random) {
  CommandRequest request{.transaction = true};
  std::vector<int> members(kind_ == Kind::kScores ? 1 : 1 + random.Below(4));
  for (int& member : members) {
    member = ++names_ / (kind_ == Kind::kScores ? kIncrementsOfMember : 1);
    ++possible_[member];
    const CommandWords by_kind[] = {{"SADD", key_},  {"ZADD", key_, absl::StrCat(random.Below(9))},
                                    {"RPUSH", key_}, {"XADD", key_, "*", "f"},
                                    {"SADD", key_},  {"ZINCRBY", key_, "1"},
                                    {"PFADD", key_}};
    request.commands.emplace_back(by_kind[static_cast<size_t>(kind_)]).push_back(NameOfMember(member));
  }
  return {request, [this, members](const CommandEnd& end) {
            for (const int member : members) {
              if (end.kind == CommandEnd::Kind::kRefused) --possible_[member];
              // If the set is also deleted as a whole, an add that was served without a majority may be lost.
              // Timestamps order the add against a delete that it didn't see, and clocks may be wrong.
              if (end.kind != CommandEnd::Kind::kAnswered || (kind_ == Kind::kCleared && !end.exclusive)) continue;
              ++acknowledged_.added[member];
              if (!end.exclusive) continue;
              ++exclusive_.added[member];
              followed_by_[member] = names_ + 1;
            }
          }};
}

TypedStep CollectionLedger::Pop(int count) {
  const CommandWords by_kind[] = {
      {"SPOP", key_}, {"ZPOPMIN", key_}, {"LPOP", key_}, {"EVAL", kReadGroupScript, "1", key_}};
  CommandRequest request;
  request.commands.emplace_back(by_kind[static_cast<size_t>(kind_)]).push_back(absl::StrCat(count));
  unseen_pops_ += count;
  return {request, [this, count](const CommandEnd& end) {
            if (end.kind != CommandEnd::Kind::kUnknown) unseen_pops_ -= count;
            if (end.kind != CommandEnd::Kind::kAnswered) return;
            for (const int member : MembersIn(end.value)) {
              acknowledged_.removed.insert(member);
              Expect(!end.exclusive || exclusive_.removed.insert(member).second, member, "popped twice");
            }
          }};
}

TypedStep CollectionLedger::Clear() {
  ++open_clears_;
  return {{.commands = {{"DEL", key_}}}, [this, before = exclusive_.added](const CommandEnd& end) {
            if (end.exclusive || end.kind == CommandEnd::Kind::kRefused) --open_clears_;
            if (!end.exclusive) return;
            cleared_up_to_ = names_;
            for (const auto& [member, times] : before) {
              exclusive_.removed.insert(member);
              acknowledged_.removed.insert(member);
            }
          }};
}

TypedStep CollectionLedger::Read(bool at_rest) {
  const Known& known = at_rest ? acknowledged_ : exclusive_;
  const CommandWords by_kind[] = {{"SMEMBERS", key_},
                                  {"ZRANGE", key_, "0", "-1"},
                                  {"LRANGE", key_, "0", "-1"},
                                  {"XRANGE", key_, "-", "+"},
                                  {"SMEMBERS", key_},
                                  {"ZRANGE", key_, "0", "-1", "WITHSCORES"},
                                  {"PFADD", key_}};
  CommandWords words = by_kind[static_cast<size_t>(kind_)];
  for (const auto& [member, times] : known.added) {
    if (kind_ == Kind::kVisitors) words.push_back(NameOfMember(member));
  }
  return {{.commands = {words}}, [this, known](const CommandEnd& end) {
            if (!end.exclusive) return;
            if (kind_ == Kind::kVisitors) return Expect(known.added.empty() || end.value.integer == 0, 0, "lost");
            kind_ == Kind::kScores ? JudgeScores(known, end.value) : Judge(known, end.value);
          }};
}

void CollectionLedger::Judge(const Known& known, const RespValue& shown) {
  const bool pops = kind_ != Kind::kStream;
  std::set<int> members;
  int newest = 0;
  for (const int member : MembersIn(shown)) {
    Expect(members.insert(member).second, member, "added twice");
    Expect(possible_[member] > 0, member, "refused, and added");
    Expect(!pops || !known.removed.contains(member), member, "back");
    if ((kind_ != Kind::kList && kind_ != Kind::kStream) || !followed_by_.contains(member)) continue;
    Expect(newest < followed_by_[member], member, "overtaken");
    newest = std::max(newest, member);
  }
  int excused = pops ? unseen_pops_ : 0;
  for (const auto& [member, times] : known.added) {
    if (members.contains(member) || open_clears_ > 0 || member <= cleared_up_to_) continue;
    Expect((pops && acknowledged_.removed.contains(member)) || excused-- > 0, member, "lost");
  }
}

void CollectionLedger::JudgeScores(const Known& known, const RespValue& shown) {
  std::map<int, int64_t> scores;
  for (size_t i = 0; i + 1 < shown.elements.size(); i += 2) {
    const int member = std::stoi(shown.elements[i].text);
    Expect(scores.emplace(member, std::stoll(shown.elements[i + 1].text)).second, member, "added twice");
    Expect(scores[member] <= possible_[member], member, "counted twice");
  }
  for (const auto& [member, times] : known.added) Expect(scores[member] >= times, member, "lost");
}

}  // namespace henge::sim
