#include "replica/hints/leaf_service.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "replica/hints/leaf_message.h"

namespace henge {

LeafService::LeafService(MemberId self, ShardEnvironment environment, StoreEngine& engine, RingPtr ring)
    : self_(self), env_(environment), engine_(engine), ring_(std::move(ring)) {}

void LeafService::Serve(MemberId from, std::string body, MonotonicTime, ReplyFn reply) {
  const absl::StatusOr<LeafAsk> ask = Check(body);
  if (ask.ok() && ask->lists_records) return ListRecords(*ask, std::move(reply));
  if (ask.ok()) return reply(LeafAnswer{HashesOf(engine_.ReadTree(ask->partition), ask->segments)}.Encode());
  // While partitions move, two members learn each step at slightly different times.
  if (ring_->state().moves.empty()) {
    ++figures_.refused;
    const std::string why = ask.status().ToString();
    if (said_.MaySay(absl::StrCat(from.value(), "/", why), env_.clock.Now())) {
      env_.tracer.Event(Severity::kWarning, "LeavesRefused", {{"peer", uint64_t{from.value()}}, {"why", why}});
    }
  }
  reply(ask.status());
}

absl::StatusOr<LeafAsk> LeafService::Check(const std::string& body) const {
  HENGE_ASSIGN_OR_RETURN(const LeafAsk ask, LeafAsk::Decode(body));
  TreeParameters ours;
  ours.cluster = ring_->cluster();
  ours.epoch = ring_->Epoch(ask.partition);
  HENGE_RETURN_IF_ERROR(CheckComparable(ours, ask.parameters));
  if (!ring_->Holds(ask.partition, self_)) {
    return absl::FailedPreconditionError(
        absl::StrCat("this node does not hold partition ", ask.partition.value(), ", so its leaves prove nothing"));
  }
  return ask;
}

void LeafService::ListRecords(const LeafAsk& ask, ReplyFn reply) {
  constexpr size_t kListBytesMax = size_t{2} << 20;
  LeafId leaf{ask.partition, 0};
  while (!ask.segments[leaf.segment]) ++leaf.segment;
  engine_.ScanLeaf(leaf, std::nullopt, kListBytesMax, env_.executor,
                   [alive = std::weak_ptr<bool>(alive_),
                    reply = std::move(reply)](const absl::StatusOr<StoreEngine::LeafPage>& page) mutable {
                     if (alive.expired()) return;
                     if (!page.ok()) return reply(page.status());
                     LeafAnswer answer;
                     for (const LeafRecord& record : page->records) {
                       if (answer.hashes.size() < kListedHashesMax) answer.hashes.push_back(record.hash);
                     }
                     reply(answer.Encode());
                   });
}

}  // namespace henge
