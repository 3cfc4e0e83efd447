#include "replica/record_repair.h"

#include <utility>
#include <vector>

#include "core/model/versions/conflict.h"
#include "core/model/versions/object.h"

namespace henge {
namespace {

constexpr Duration kAnswerTime = std::chrono::seconds(5);
constexpr Duration kRepairPause = std::chrono::seconds(1);
constexpr size_t kUnderWayMax = 64;
constexpr size_t kFailedMax = 4096;

}  // namespace

RecordRepair::RecordRepair(MemberId self, ShardEnvironment environment, ReplicaStore& store, Counter& mended)
    : self_(self), env_(environment), store_(store), mended_(mended), alive_(std::make_shared<bool>(true)) {}

RecordRepair::~RecordRepair() = default;

void RecordRepair::Begin(const RecordKey& key, const RingPtr& ring, Era era) {
  if (under_way_.contains(key) || under_way_.size() >= kUnderWayMax) return;
  const MonotonicTime now = env_.clock.Now();
  if (auto failed = not_before_.find(key); failed != not_before_.end()) {
    if (now < failed->second) return;
    not_before_.erase(failed);
  }
  const std::span<const MemberId> owners = ring->Owners(key.partition);
  std::vector<MemberId> others(owners.begin(), owners.end());
  std::erase(others, self_);
  if (!ring->Holds(key.partition, self_) || others.empty()) return;
  auto mend = std::make_shared<Mend>();
  mend->ring = ring;
  mend->missing = static_cast<int>(others.size());
  under_way_.emplace(key, std::move(mend));
  for (MemberId owner : others) {
    ReadRequest request{.key = key, .epoch = ring->Epoch(key.partition), .known_digest = std::nullopt, .era = era};
    env_.transport.Call(owner, std::move(request), now + kAnswerTime,
                        [this, alive = std::weak_ptr<bool>(alive_), key](absl::StatusOr<PeerReply> reply) {
                          if (!alive.expired()) OnAnswer(key, std::move(reply));
                        });
  }
}

void RecordRepair::OnAnswer(const RecordKey& key, absl::StatusOr<PeerReply> reply) {
  const auto found = under_way_.find(key);
  if (found == under_way_.end()) return;
  Mend& mend = *found->second;
  auto* read = reply.ok() ? std::get_if<ReadReply>(&*reply) : nullptr;
  absl::StatusOr<Object> object = Object();
  if (read != nullptr && read->found) object = Object::Decode(read->object);
  if (read == nullptr || !object.ok()) {
    mend.failed = true;
  } else if (read->found) {
    mend.found = true;
    MergeRecord(mend.ring->ConflictOf(key.bucket), &mend.object, *std::move(object));
  }
  if (--mend.missing == 0) Finish(key);
}

void RecordRepair::Finish(const RecordKey& key) {
  const std::shared_ptr<Mend> mend = under_way_.at(key);
  if (mend->failed) {
    End(key, "RecordNotMended", absl::UnavailableError("not every other owner answered with its copy of the record"));
    return;
  }
  // No other owner has the record. The broken bytes are its only trace, so they stay.
  if (!mend->found) {
    End(key, "RecordNotMended", absl::NotFoundError("no other owner has the record"));
    return;
  }
  store_.ReadBase(key, [this, alive = std::weak_ptr<bool>(alive_), key, mend](absl::StatusOr<BaseRecord> base) {
    if (alive.expired()) return;
    if (absl::IsDataLoss(base.status())) {
      Write(key, std::move(mend->object));
    } else {
      End(key, "RecordReadableAgain", base.status());
    }
  });
}

// Overwrites the broken bytes. The record gets no mint mark, so the next mint opens a new epoch (P4).
void RecordRepair::Write(const RecordKey& key, Object object) {
  std::string encoded = object.Encode();
  const int64_t now_ms = env_.clock.WallNow().time_since_epoch().count();
  store_.Write(key, std::move(object), std::move(encoded), std::nullopt, now_ms,
               [this, alive = std::weak_ptr<bool>(alive_), key](const absl::Status& status) {
                 if (alive.expired()) return;
                 if (status.ok()) ++mended_;
                 End(key, status.ok() ? "RecordMended" : "RecordNotMended", status);
               });
}

void RecordRepair::End(const RecordKey& key, const char* event, const absl::Status& status) {
  under_way_.erase(key);
  if (!status.ok()) {
    if (not_before_.size() >= kFailedMax) not_before_.erase(not_before_.begin());
    not_before_[key] = env_.clock.Now() + kRepairPause;
  }
  env_.tracer.Event(Severity::kWarning, event,
                    {{"partition", uint64_t{key.partition.value()}},
                     {"bucket_id", uint64_t{key.bucket.value()}},
                     {"status", status.ToString()}});
}

}  // namespace henge
