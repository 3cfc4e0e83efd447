#include "coordinator/census/cache_census.h"

#include <chrono>
#include <vector>
#include "core/base/check.h"

namespace henge {
namespace {

constexpr Duration kCacheCensusTimeout = std::chrono::milliseconds(500);

using CacheCalls = std::map<MemberId, Completion<absl::StatusOr<PeerReply>>>;

Task<void> GatherCacheAnswers(CacheCalls calls, CacheCensus::Done done) {
  CacheAnswers answers;
  for (auto& [member, call] : calls) {
    const absl::StatusOr<PeerReply> reply = co_await call;
    const auto* const answer = reply.ok() ? std::get_if<ControlReply>(&*reply) : nullptr;
    absl::StatusOr<CacheContents> contents = CacheContents::Decode(answer == nullptr ? "" : answer->body);
    if (contents.ok()) answers[member] = *std::move(contents);
  }
  done(std::move(answers));
}

Task<void> AnswerForShards(std::vector<Completion<CacheContents>> shards, ControlService::ReplyFn reply) {
  HENGE_CHECK(!shards.empty());
  CacheContents sum = co_await shards.front();
  for (size_t i = 1; i < shards.size(); ++i) sum.Add(co_await shards[i]);
  reply(sum.Encode());
}

}  // namespace

void CacheCensus::Ask(const Ring& ring, const LivenessSnapshot& liveness, const CacheQuestion& question, Done done) {
  CacheCalls calls;
  for (const MemberId member : ring.state().MemberIds()) {
    if (liveness.Of(member) == Liveness::kDead) continue;
    members_.Call(member, ControlRequest{ControlKind::kCaches, question.Encode()}, clock_.Now() + kCacheCensusTimeout,
                  [call = calls[member]](absl::StatusOr<PeerReply> reply) mutable { call.Set(std::move(reply)); });
  }
  tasks_.Spawn(GatherCacheAnswers(std::move(calls), std::move(done)));
}

void CacheCensus::Serve(MemberId /*from*/, std::string body, MonotonicTime /*deadline*/, ReplyFn reply) {
  const absl::StatusOr<CacheQuestion> question = CacheQuestion::Decode(body);
  if (!question.ok()) return reply(question.status());
  tasks_.Spawn(AnswerForShards(ask_shards_(*question), std::move(reply)));
}

}  // namespace henge
