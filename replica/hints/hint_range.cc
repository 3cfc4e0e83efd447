// The part of HintKeeper and HintShelf that lists the hints in a range of keys (P57).
#include <algorithm>
#include <utility>

#include "core/model/ring/fence.h"
#include "replica/hints/hint_keeper.h"
#include "replica/hints/hint_shelf.h"

namespace henge {

void HintShelf::ReadRange(PartitionId partition, const RecordRange& range, size_t bytes_max, HintStore::PageDone done) {
  HintStore::RangeQuery query{.partition = partition, .targets = {}, .keys = range};
  for (auto at = held_.lower_bound({partition, MemberId()}); at != held_.end() && at->first.first == partition; ++at) {
    query.targets.push_back(at->first.second);
  }
  store_.ReadPage(
      {.bytes_max = bytes_max, .range = std::move(query)}, loop_,
      [alive = std::weak_ptr<bool>(alive_), done = std::move(done)](absl::StatusOr<HintStore::Page> page) mutable {
        if (!alive.expired()) done(std::move(page));
      });
}

void HintKeeper::ServeRange(ScanRequest request, PeerHandler::ReplyFn reply) {
  const PartitionId partition = request.partition;
  const RecordRange range = request.range.value_or(RecordRange());
  absl::Status status = CheckRecordKey(*ring_, {partition, range.bucket, range.start.substr(0, kKeyBytesMax)});
  if (status.ok()) status = CheckEpoch(*ring_, partition, request.epoch);
  // The caller's era (its last round of tombstone collection) serves only to detect that this node has missed a round.
  // The request carries no records, so an outdated era is no reason to refuse it.
  if (status.ok()) status = CheckAge(partition, std::max(request.era, EraOf(partition)));
  if (!status.ok()) {
    ++shelf_.figures().fenced;
    return reply(std::move(status));
  }
  if (reaping_ != nullptr && reaping_->doubts.Has(partition)) {
    const size_t bytes = range.start.size() + range.end.size();
    if (absl::Status capacity = reaping_->doubts.CheckRoom(bytes); !capacity.ok()) return reply(std::move(capacity));
    return reaping_->doubts.Await(partition, bytes,
                                  [this, request = std::move(request), reply = std::move(reply)]() mutable {
                                    ServeRange(std::move(request), std::move(reply));
                                  });
  }
  const Era floor = reaping_ == nullptr ? Era() : reaping_->eras.Of(partition).floor;
  auto done = [floor, era = EraOf(partition), reply = std::move(reply)](absl::StatusOr<HintStore::Page> page) mutable {
    if (!page.ok()) return reply(std::move(page).status());
    ScanReply listed{.items = {}, .cursor = std::move(page->cursor), .done = page->done, .era = era};
    for (auto& [key, hint] : page->items) {
      // Skip a hint from before `floor`, the oldest round of tombstone collection that is still accepted. Such a hint
      // came back with an old copy of the disk, and may hold a value that has since been deleted and erased (P24).
      if (hint.era >= floor.value()) listed.items.push_back({std::move(key.record), std::move(hint.object)});
    }
    reply(PeerReply(std::move(listed)));
  };
  shelf_.ReadRange(partition, range, std::min<size_t>(request.bytes_max, kPeerFrameBytesMax / 2), std::move(done));
}

}  // namespace henge
