// Lists the keys of a database page by page: from quorum scans, or from the holders of a cache. In a sloppy bucket it
// goes on without a majority, unless that is a shared together bucket with one writer. If the call is about some slots,
// it lists only their keys.
//
// Lives in a request's coroutine, on the dispatcher's loop. Keys come by tablets, in the order of their segments.
// The walk of a cache fails if the tablet splits that it is reading.
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

class KeyWalk {
 public:
  static constexpr uint32_t kPageBytesMin = uint32_t{4} << 10;
  static constexpr uint32_t kPageBytesMax = uint32_t{256} << 10;

  // Begins at the segment `from`, as RingSegmentOf() counts them. The first page reads about `bytes` of records, and
  // later ones more. The pointers outlive the walk.
  KeyWalk(DispatchCall* call, const Bucket* bucket, uint32_t from = 0, uint32_t bytes = kPageBytesMin);

  // The records have no values. A page may be empty.
  using Page = absl::StatusOr<std::vector<ScanRecord>>;
  Task<Page> Next();

  // All keys of the segments before this one have been listed.
  uint32_t segment() const { return segment_; }
  bool done() const { return segment_ >= kRingSegments; }

 private:
  Task<absl::Status> AwaitStagedCut();
  Task<Page> ReadPage();
  Task<Page> ReadCachePage();
  // Takes the bucket's present tablets.
  void FollowSplits();
  void SkipOtherSlots();
  void GoTo(uint32_t segment);

  DispatchCall& call_;
  Bucket bucket_;
  ScanQuery query_;
  uint32_t segment_;
};

}  // namespace henge
