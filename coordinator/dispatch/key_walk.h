// KeyWalk lists the keys of a database page by page, from quorum scans or, for a cache, from the memory of its
// replicas. In a sloppy bucket it continues without a majority. The exception is a bucket that lies in one partition,
// is shared between sites, and is written by only one site. If the request covers only some hash slots, only their keys
// are listed.
//
// Lives in a request's coroutine, on the dispatcher's loop. Keys come tablet by tablet, in the order of their segments.
// Listing a cache fails if the tablet being read splits.
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/dispatch/dispatch_call.h"

namespace henge {

class KeyWalk {
 public:
  static constexpr uint32_t kPageBytesMin = uint32_t{4} << 10;
  static constexpr uint32_t kPageBytesMax = uint32_t{256} << 10;

  // Starts at segment `from`, numbered as by RingSegmentOf(). The first page reads about `bytes` of records, and later
  // pages read more. The pointers must outlive the walk.
  KeyWalk(DispatchCall* call, const Bucket* bucket, uint32_t from = 0, uint32_t bytes = kPageBytesMin);

  // One page of keys. Its records have no values, and it may be empty.
  using Page = absl::StatusOr<std::vector<ScanRecord>>;
  Task<Page> Next();

  // Returns the first segment whose keys have not all been listed.
  uint32_t segment() const { return segment_; }
  bool done() const { return segment_ >= kRingSegments; }

 private:
  Task<absl::Status> AwaitStagedCut();
  Task<Page> ReadPage();
  Task<Page> ReadCachePage();
  // Updates the tablets of `bucket_` from the current ring.
  void FollowSplits();
  void SkipOtherSlots();
  void GoTo(uint32_t segment);

  DispatchCall& call_;
  Bucket bucket_;
  ScanQuery query_;
  uint32_t segment_;
};

}  // namespace henge
