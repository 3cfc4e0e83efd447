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
  return std::tie(read.op, read.bucket, read.key, read.context, read.op_id, read.patient, read.condition,
                  read.consistency.has_quorum, read.consistency.quorum, read.consistency.mode);
}

bool AreEqualReads(SharedReads::Read a, SharedReads::Read b) {
  // Equal requests have the same operation, so either both have a job or neither has.
  return QuestionOfRead(*a.request) == QuestionOfRead(*b.request) && (a.job == nullptr || *a.job == *b.job);
}

// Returns true if the reply may be copied to the identical reads that wait for it: it must be successful and small. A
// large reply is not copied, because each read must first wait for buffer space at its own connection.
bool MayShareReply(const ClientReply& reply, const JobResult* result) {
  size_t bytes = 0;
  for (const std::string& value : reply.values) bytes += value.size();
  for (size_t i = 0; result != nullptr && i < result->replies.size(); ++i) bytes += result->replies[i].size();
  return (reply.status.ok() || absl::IsNotFound(reply.status)) && bytes <= ReadBudget::kSmallRecordBytes;
}

}  // namespace

// Only the first command and the last word of a job are hashed. Jobs that agree in these are nearly always equal, and
// Join() compares them in full.
uint64_t SharedReads::HashOf(Read read) {
  const ClientRequest& request = *read.request;
  if (request.op != ClientOp::kGet && !request.repeatable) return 0;
  uint64_t hash = Hash64(request.key, Hash64(request.bucket));
  if (read.job == nullptr || read.job->commands.empty()) return hash;
  const std::vector<CommandWords>& commands = read.job->commands;
  for (const std::string& word : commands.front()) hash = Hash64(word, hash);
  if (commands.size() > 1) hash = Hash64(commands.back().back(), hash + commands.size());
  return hash;
}

std::optional<Completion<SharedReads::Share>> SharedReads::Join(uint64_t hash, Read read, MonotonicTime now,
                                                                MonotonicTime deadline) {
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
  Group& group = waiting_->try_emplace(hash, Group{read, deadline}).first->second;
  if (!AreEqualReads(group.question, read)) return std::nullopt;
  Completion<Share> share = group.reads.emplace_back();
  // The group's first read is the one that runs. It must have the earliest deadline, so that no other read waits beyond
  // its own deadline.
  if (deadline < group.deadline) {
    group.deadline = deadline;
    std::swap(group.reads.front(), group.reads.back());
  }
  return share;
}

void SharedReads::End(uint64_t hash, Share share, const ClientReply& reply, const JobResult* result) {
  const bool shares = MayShareReply(reply, result);
  if (Recent& recent = recent_[hash % recent_.size()]; recent.hash == hash) recent.is_small = shares;
  for (Completion<Share>& follower : share.followers) {
    Share copy;
    if (shares) copy.reply = std::make_unique<SequencedReply>(SequencedReply{reply});
    if (shares && result != nullptr) copy.reply->result = *result;
    follower.Set(std::move(copy));
  }
}

}  // namespace henge
