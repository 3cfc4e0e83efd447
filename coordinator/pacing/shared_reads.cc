#include "coordinator/pacing/shared_reads.h"

#include <chrono>
#include <tuple>
#include <utility>

#include "core/base/hash.h"
#include "core/runtime/read_budget.h"

namespace henge {
namespace {

constexpr Duration kRepeatedWithin = std::chrono::microseconds(500);

auto QuestionOfRead(const ClientRequest& read) {
  return std::tie(read.op, read.bucket, read.key, read.value, read.context, read.op_id, read.patient, read.condition,
                  read.consistency.has_quorum, read.consistency.quorum, read.consistency.mode);
}

// Larger replies have to wait for room at their connections, one by one.
bool MayShareReply(const ClientReply& reply) {
  size_t bytes = 0;
  for (const std::string& value : reply.values) bytes += value.size();
  return (reply.status.ok() || absl::IsNotFound(reply.status)) && bytes <= ReadBudget::kSmallRecordBytes;
}

}  // namespace

uint64_t SharedReads::HashOf(const ClientRequest& request) {
  if (request.op != ClientOp::kGet && !request.repeatable) return 0;
  return Hash64(request.value, Hash64(request.key, Hash64(request.bucket)));
}

std::optional<Completion<SharedReads::Share>> SharedReads::Join(uint64_t hash, const ClientRequest& request,
                                                                MonotonicTime now, MonotonicTime deadline) {
  Recent& recent = recent_[hash % recent_.size()];
  if (recent.hash != hash) recent = {hash};
  if (now - std::exchange(recent.came, now) >= kRepeatedWithin || !recent.is_small) return std::nullopt;
  if (waiting_->empty()) {
    loop_.AtTurnEnd(TurnPhase::kRead, [waiting = waiting_] {
      for (auto& [of_read, group] : std::exchange(*waiting, {})) {
        group.reads.front().Set({.followers = {group.reads.begin() + 1, group.reads.end()}});
      }
    });
  }
  Group& group = waiting_->try_emplace(hash, Group{&request, deadline}).first->second;
  if (QuestionOfRead(*group.question) != QuestionOfRead(request)) return std::nullopt;
  Completion<Share> share = group.reads.emplace_back();
  // The one with the least time runs, so that no other waits beyond its own.
  if (deadline < group.deadline) {
    group.deadline = deadline;
    std::swap(group.reads.front(), group.reads.back());
  }
  return share;
}

void SharedReads::End(uint64_t hash, Share share, const ClientReply& reply) {
  const bool shares = MayShareReply(reply);
  if (Recent& recent = recent_[hash % recent_.size()]; recent.hash == hash) recent.is_small = shares;
  for (Completion<Share>& follower : share.followers)
    follower.Set({shares ? std::make_unique<ClientReply>(reply) : nullptr});
}

}  // namespace henge
