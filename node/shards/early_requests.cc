#include "node/shards/early_requests.h"

#include <utility>

namespace henge {
namespace {

// Whether the layout that `request` names is newer than that of `ring`. Scans don't wait for one, but ranges do.
bool IsEarly(const Ring& ring, const PeerRequest& request) {
  const auto newer = [&ring](PartitionId partition, LayoutEpoch epoch) { return epoch > ring.Epoch(partition); };
  if (const auto* merge = std::get_if<MergeRequest>(&request)) return newer(merge->key.partition, merge->epoch);
  if (const auto* read = std::get_if<ReadRequest>(&request)) return newer(read->key.partition, read->epoch);
  if (const auto* hint = std::get_if<HintRequest>(&request)) return newer(hint->key.partition, hint->epoch);
  if (const auto* lease = std::get_if<LeaseRequest>(&request)) return newer(lease->key.partition, lease->epoch);
  if (const auto* vote = std::get_if<VoteRequest>(&request)) return newer(vote->key.partition, vote->epoch);
  const auto* scan = std::get_if<ScanRequest>(&request);
  return scan != nullptr && scan->range.has_value() && newer(scan->partition, scan->epoch);
}

}  // namespace

bool EarlyRequests::ShouldWait(const Ring& ring, const PeerRequest& request) const {
  return !releasing_ && waiting_.size() < kWaitingMax && IsEarly(ring, request);
}

void EarlyRequests::Add(MemberId from, PeerRequest request, MonotonicTime deadline, PeerHandler::ReplyFn reply) {
  waiting_.push_back({from, std::move(request), deadline, std::move(reply)});
  if (timer_.has_value()) return;
  timer_ = loop_.RunAt(clock_.Now() + kPatience, [this] {
    timer_.reset();
    Release();
  });
}

void EarlyRequests::Release() {
  Disarm();
  if (waiting_.empty()) return;
  releasing_ = true;
  for (Waiting& one : std::exchange(waiting_, {})) {
    handler_.Handle(one.from, std::move(one.request), one.deadline, std::move(one.reply));
  }
  releasing_ = false;
}

void EarlyRequests::Disarm() {
  if (timer_.has_value()) loop_.Cancel(*std::exchange(timer_, std::nullopt));
}

}  // namespace henge
