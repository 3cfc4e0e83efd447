#include "redis/ranked_members.h"

#include <iterator>

#include "redis/member_access.h"

namespace henge {
namespace {

void RewriteWithoutRanks(CommandCall& call, std::string_view key, std::initializer_list<RankSpan> spans) {
  std::vector<const Element*> kept;
  size_t next = 0;
  const auto keep_below = [&](size_t end) {
    for (const Element* member : MembersAtRanks(call, key, {next, end})) kept.push_back(member);
  };
  for (const RankSpan& span : spans) {
    keep_below(span.begin);
    next = span.end;
  }
  keep_below(call.keys.Members(key).size());
  const int64_t expires_at_ms = call.keys.ExpiresAt(key);
  call.keys.Delete(key);
  for (const Element* member : kept) {
    if (!WriteRankedMember(call, key, member->type(), member->name(), member->value())) return;
  }
  if (!kept.empty()) call.keys.SetExpiry(key, expires_at_ms);
}

}  // namespace

void VisitRanks(CommandCall& call, std::string_view key, RankSpan ranks, bool backwards, MemberIndex::Visitor visit) {
  size_t left = ranks.size();
  if (left == 0) return;
  call.keys.Members(key).Walk(backwards ? ranks.end - 1 : ranks.begin, backwards, [&](const Element& member) {
    return call.Spend(kStepsOfElement + StepsToCopy(member.name().size())) && visit(member) && --left > 0;
  });
}

std::vector<const Element*> MembersAtRanks(CommandCall& call, std::string_view key, RankSpan ranks, size_t most,
                                           bool backwards) {
  return MembersByRank(call, call.keys.Members(key), LimitRanks(ranks, 0, most, backwards), backwards);
}

bool WriteRankedMember(CommandCall& call, std::string_view key, KeyType type, std::string_view name,
                       std::string_view value, Keyspace::Winner winner) {
  call.keys.SetMember(key, type, name, value, winner);
  return call.Spend(kStepsOfMemberWrite + StepsToCopy(name.size() + value.size()));
}

bool EraseRankedMember(CommandCall& call, std::string_view key, std::string_view name) {
  call.keys.DeleteMember(key, name);
  return call.Spend(kStepsOfMemberWrite + StepsToCopy(name.size()));
}

void EraseRanks(CommandCall& call, std::string_view key, std::initializer_list<RankSpan> spans) {
  size_t count = 0;
  for (const RankSpan& span : spans) count += span.size();
  if (count > kSinglyErasedMembersMax && 2 * count > call.keys.Members(key).size()) {
    return RewriteWithoutRanks(call, key, spans);
  }
  for (auto span = std::rbegin(spans); span != std::rend(spans); ++span) {
    for (const Element* member : MembersAtRanks(call, key, *span)) {
      if (!EraseRankedMember(call, key, member->name())) return;
    }
  }
}

}  // namespace henge
