#include "node/backup/backup_sending.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/runtime/term_fence.h"
#include "core/runtime/timer_await.h"
#include "node/backup/backup_jobs.h"
#include "node/shards/node.h"

namespace henge {
namespace {

constexpr Duration kCallTimeout = std::chrono::seconds(5);
constexpr Duration kRetryPause = std::chrono::milliseconds(200);
constexpr Duration kSendTimeout = std::chrono::seconds(60);

}  // namespace

Task<absl::Status> BackupService::Deliver(const Restoring* restoring, std::vector<BackupReader::Record> records,
                                          std::map<RecordKey, bool>* absent, TermFence* fence) {
  for (const MonotonicTime give_up_at = parts_.home.clock.Now() + kSendTimeout;;) {
    const uint64_t refused = work_->refused;
    std::vector<Sending> all = ToSend(*restoring, records);
    absl::Status sent = co_await FindAbsent(&all, absent);
    std::vector<RecordKey> heads;
    for (Sending& record : all) {
      if (!sent.ok() || !record.if_absent.has_value()) continue;
      Sending::Undeletion instead = *std::move(record.if_absent);
      if (instead.head == record.key) heads.push_back(record.key);
      // If the key has a record in the cluster, that record stays, as the operator asked. Clearing `live` keeps the
      // restore from reporting the backup's record of that key as refused.
      record.live = absent->at(instead.head);
      if (!record.live) continue;
      record.object = std::move(instead.object);
      record.era = instead.era;
      record.stale = false;
    }
    if (sent.ok()) sent = co_await Send(std::move(all), fence);
    for (const RecordKey& head : sent.ok() ? heads : std::vector<RecordKey>()) {
      work_->undeleted += absent->extract(head).mapped() ? 1 : 0;
    }
    if (!absl::IsAborted(sent) || parts_.home.clock.Now() >= give_up_at) co_return sent;
    work_->refused = refused;
    co_await SleepUntil(parts_.home.executor, parts_.home.clock.Now() + kRetryPause);
  }
}

// Records in `absent` whether each key that may need undeleting is absent from the cluster. A key is absent if a
// majority of its owners reply and none of them has a record. Returns ABORTED if too few owners reply.
Task<absl::Status> BackupService::FindAbsent(const std::vector<Sending>* records, std::map<RecordKey, bool>* absent) {
  const RingPtr ring = parts_.node.ring();
  std::map<RecordKey, std::vector<Completion<absl::StatusOr<PeerReply>>>> reads;
  for (const Sending& record : *records) {
    if (!record.if_absent.has_value()) continue;
    const RecordKey& head = record.if_absent->head;
    if (absent->contains(head) || reads.contains(head)) continue;
    const ReadRequest read{.key = head,
                           .epoch = ring->Epoch(head.partition),
                           .known_digest = ObjectDigest(record.object),
                           .for_exchange = true,
                           .era = record.if_absent->era};
    for (const MemberId owner : ring->Owners(head.partition)) {
      parts_.node.replicas().Call(owner, read, parts_.home.clock.Now() + kCallTimeout,
                                  [answer = reads[head].emplace_back()](absl::StatusOr<PeerReply> reply) mutable {
                                    answer.Set(std::move(reply));
                                  });
    }
  }
  for (const auto& [head, answers] : reads) {
    size_t answered = 0;
    bool is_found = false;
    absl::Status failure;
    for (const Completion<absl::StatusOr<PeerReply>>& answer : answers) {
      const absl::StatusOr<PeerReply> reply = co_await answer;
      const auto* const read = reply.ok() ? std::get_if<ReadReply>(&*reply) : nullptr;
      failure.Update(reply.status());
      if (read == nullptr) continue;
      is_found = is_found || read->found || read->same;
      ++answered;
    }
    if (!is_found && answered <= answers.size() / 2) {
      co_return absl::AbortedError(absl::StrCat("most owners of partition ", head.partition.value(),
                                                " don't answer: ", failure.message(), ". Fix that, and restore again"));
    }
    absent->emplace(head, !is_found);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> BackupService::EndOutdatedTerms(TermFence* fence) {
  for (const MonotonicTime give_up_at = parts_.home.clock.Now() + kSendTimeout;;) {
    absl::Status ended = co_await fence->EndTerms(parts_.home.clock.Now() + kCallTimeout);
    if (ended.ok() || parts_.home.clock.Now() >= give_up_at || !CheckAsked().ok()) co_return ended;
    co_await SleepUntil(parts_.home.executor, parts_.home.clock.Now() + kRetryPause);
  }
}

bool BackupService::IsSafe(const Sending& record) const {
  const RingPtr ring = parts_.node.ring();
  const auto majority = [&record](std::span<const MemberId> list) {
    const auto has = [&record](MemberId member) {
      return std::find(record.have.begin(), record.have.end(), member) != record.have.end();
    };
    return list.empty() || static_cast<size_t>(std::count_if(list.begin(), list.end(), has)) > list.size() / 2;
  };
  return majority(ring->Owners(record.key.partition)) && majority(ring->Others(record.key.partition));
}

void BackupService::SendTo(const std::shared_ptr<std::vector<Sending>>& all, size_t index, MemberId holder,
                           const std::shared_ptr<size_t>& open, Completion<bool> ended) {
  HENGE_CHECK(index < all->size());
  const Sending& record = (*all)[index];
  if (std::find(record.have.begin(), record.have.end(), holder) != record.have.end()) return;
  ++*open;
  const LayoutEpoch epoch = parts_.node.ring()->Epoch(record.key.partition);
  PeerRequest request = MergeRequest{
      .key = record.key, .epoch = epoch, .object = record.object, .cause = MergeCause::kExchange, .era = record.era};
  if (record.stale) {
    const Era now = parts_.node.eras()[record.key.partition.value()].era;
    request = ReadRequest{.key = record.key,
                          .epoch = epoch,
                          .known_digest = ObjectDigest(record.object),
                          .for_exchange = true,
                          .era = now};
  }
  parts_.node.replicas().Call(holder, std::move(request), parts_.home.clock.Now() + kCallTimeout,
                              [all, index, holder, open, ended](const absl::StatusOr<PeerReply>& reply) mutable {
                                Sending& sent = (*all)[index];
                                const auto* read = reply.ok() ? std::get_if<ReadReply>(&*reply) : nullptr;
                                if (reply.ok() && (read == nullptr || sent.IsKnownTo(*read))) {
                                  sent.have.push_back(holder);
                                } else if (!reply.ok()) {
                                  sent.stale = sent.stale || absl::IsOutOfRange(reply.status());
                                  sent.last = reply.status();
                                }
                                if (--*open == 0) ended.Set(true);
                              });
}

// Makes one round of calls for the records whose `stale` flag equals `stale`. A stale record predates a collection of
// tombstones in its partition, so the replicas would refuse it. The round therefore only asks which replicas already
// have it. Any other record is merged into its replicas.
Task<void> BackupService::SendOnce(std::shared_ptr<std::vector<Sending>> all, bool stale) {
  const auto open = std::make_shared<size_t>(1);
  Completion<bool> ended;
  for (size_t i = 0; i < all->size(); ++i) {
    if ((*all)[i].stale != stale || IsSafe((*all)[i])) continue;
    const RingPtr ring = parts_.node.ring();
    const PartitionId partition = (*all)[i].key.partition;
    for (MemberId owner : ring->Owners(partition)) SendTo(all, i, owner, open, ended);
    for (MemberId other : ring->Others(partition)) {
      if (!ring->IsOwner(partition, other)) SendTo(all, i, other, open, ended);
    }
  }
  if (--*open == 0) ended.Set(true);
  co_await ended;
}

// Sends each record until a majority of its replicas has it. Anti-entropy later brings it to the replicas that are
// down.
Task<absl::Status> BackupService::Send(std::vector<Sending> records, TermFence* fence) {
  const auto all = std::make_shared<std::vector<Sending>>(std::move(records));
  const MonotonicTime give_up_at = parts_.home.clock.Now() + kSendTimeout;
  for (;;) {
    co_await SendOnce(all, false);
    const auto may_have_split = [ring = parts_.node.ring()](const Sending& record) {
      const Bucket* const bucket = ring->state().FindBucket(ListedBucketOf(record.key.bucket));
      return bucket != nullptr && bucket->tablets.MayHaveSplit(record.key.partition);
    };
    if (std::ranges::any_of(*all, may_have_split))
      co_return absl::AbortedError("a tablet is paused for its split: restore again");
    const auto left = std::find_if(all->begin(), all->end(),
                                   [this](const Sending& record) { return !record.stale && !IsSafe(record); });
    if (left == all->end()) break;
    const MonotonicTime now = parts_.home.clock.Now();
    if (now >= give_up_at) {
      co_return absl::UnavailableError(absl::StrCat("most owners of partition ", left->key.partition.value(),
                                                    " don't take the records: ", left->last.message(),
                                                    ". Fix that, and restore again"));
    }
    co_await SleepUntil(parts_.home.executor, now + kRetryPause);
    // Tombstone collection is paused during a restore, but only for a limited time. The retries may last longer, so
    // each retry renews that pause.
    parts_.node.HoldReaping(parts_.home.clock.Now() + kReapingPause, [] {});
  }
  co_await SendOnce(all, true);
  for (const Sending& record : *all) {
    if (record.stale) ++work_->stale;
    if (IsSafe(record)) {
      fence->NoteDelivered(record.key, record.have);
      ++work_->records;
      work_->bytes += record.object.size();
    } else if (record.live) {
      ++work_->refused;
    }
  }
  co_return absl::OkStatus();
}

}  // namespace henge
