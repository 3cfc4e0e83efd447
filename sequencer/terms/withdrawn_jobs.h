// Remembers the large or long jobs that were withdrawn because their clients have left (T51). Such a job may begin
// seconds after it was sent, so the small notice of its withdrawal can overtake it.
//
// Owned by the SequencerCore, on its loop.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>

#include "core/base/byte_codec.h"
#include "core/model/messages/vote_message.h"

namespace henge {

class WithdrawnJobs {
 public:
  // Encodes the notice that withdraws `job`, as the payload of a VoteKind::kAsk request.
  static std::string NoticeOf(const OpId& job) {
    std::string notice(kPrefix);
    ByteWriter out(&notice);
    out.Fixed64(job.high);
    out.Fixed64(job.low);
    return notice;
  }

  // Records `request` and returns true if it is a notice of withdrawal.
  bool TakeNotice(const VoteRequest& request) {
    if (request.kind != VoteKind::kAsk || !request.object.starts_with(kPrefix)) return false;
    ByteReader in(std::string_view(request.object).substr(kPrefix.size()));
    const OpId job{in.Fixed64(), in.Fixed64()};
    if (!in.AtEnd()) return false;
    if (jobs_.size() == kJobsMax) jobs_.pop_front();
    jobs_.push_back(job);
    return true;
  }

  bool Has(const OpId& job) const { return std::ranges::find(jobs_, job) != jobs_.end(); }

 private:
  static constexpr std::string_view kPrefix = "left";
  // The maximum number of withdrawn jobs that are remembered. This exceeds the number of large jobs that the queues of
  // several members can hold.
  static constexpr size_t kJobsMax = 4096;

  std::deque<OpId> jobs_;
};

}  // namespace henge
