// Takes a large or long job back from its sequencer when its client has left (T51). Such a job may begin seconds after
// it was sent, and the small notice overtakes it.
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
  // The object of a kAsk.
  static std::string NoticeOf(const OpId& job) {
    std::string notice(kPrefix);
    ByteWriter out(&notice);
    out.Fixed64(job.high);
    out.Fixed64(job.low);
    return notice;
  }

  // False if the request is no such notice.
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
  // More than the large jobs that the queues of several members hold.
  static constexpr size_t kJobsMax = 4096;

  std::deque<OpId> jobs_;
};

}  // namespace henge
