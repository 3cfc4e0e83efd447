// Plants bugs in a replica's replies to range reads. A reply either says falsely that no more keys follow, or omits
// tombstones. The client then misses keys or sees deleted ones (P56). The simulated node owns the handler.
#pragma once

#include <algorithm>
#include <utility>
#include <variant>

#include "core/model/versions/object.h"
#include "core/runtime/transport.h"
#include "tests/sim/cluster/planted_bug.h"

namespace henge::sim {

class PlantedRangesHandler final : public PeerHandler {
 public:
  static bool Plants(PlantedBug bug) {
    return bug == PlantedBug::kOverreachingRanges || bug == PlantedBug::kLiveOnlyRanges;
  }

  PlantedRangesHandler(PeerHandler& inner, PlantedBug bug) : inner_(inner), bug_(bug) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* const scan = std::get_if<ScanRequest>(&request);
    if (scan != nullptr && scan->range.has_value()) {
      reply = [bug = bug_, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
        if (answer.ok()) Spoil(bug, &std::get<ScanReply>(*answer));
        reply(std::move(answer));
      };
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  static void Spoil(PlantedBug bug, ScanReply* page) {
    if (bug == PlantedBug::kOverreachingRanges) {
      page->done = true;
      return;
    }
    std::erase_if(page->items, [](const ScannedRecord& item) {
      const absl::StatusOr<Object> object = Object::Decode(item.object);
      return object.ok() && std::ranges::all_of(object->siblings(), &Sibling::tombstone);
    });
  }

  PeerHandler& inner_;
  const PlantedBug bug_;
};

}  // namespace henge::sim
