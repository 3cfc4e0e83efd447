// Whether the reads and writes of a bucket meet in a copy. A quorum that is a number keeps its value under another
// number of copies (N), so R = W = 2 overlap among three copies and not among five.
//
// Pure functions. A quorum of 0 means a majority.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/model/ring/cluster_state.h"

namespace henge {

struct Quorums {
  uint32_t read = 0;
  uint32_t write = 0;

  // Returns the bucket's R and W. A typed bucket's sequencer uses majorities, whatever the bucket names.
  static Quorums Of(const Bucket& bucket) {
    return bucket.typed ? Quorums() : Quorums{bucket.read_quorum, bucket.write_quorum};
  }

  // Returns the quorums that requests use among `copies`.
  Quorums Among(uint32_t copies) const {
    const auto used = [copies](uint32_t named) { return named == 0 ? copies / 2 + 1 : std::min(named, copies); };
    return {used(read), used(write)};
  }
  bool Overlap(uint32_t copies) const { return Among(copies).read + Among(copies).write > copies; }
  // Returns a text such as "read 2 and write 2 of 5 copies, so a read could miss an acknowledged write".
  std::string GapText(uint32_t copies) const {
    return absl::StrCat("read ", Among(copies).read, " and write ", Among(copies).write, " of ", copies,
                        " copies, so a read could miss an acknowledged write");
  }
};

inline std::string AdviceOnQuorums(const std::string& bucket) {
  return absl::StrCat("give it majorities with 'henge bucket set ", bucket, " --read-quorum 0 --write-quorum 0'");
}

// Returns the most copies that a key has now, or gets from the present moves or the next plan. A cluster with few
// members has fewer copies than its N.
inline uint32_t MostCopies(const ClusterState& state) {
  return std::min(std::max(state.replicas, state.WantedReplicas()), static_cast<uint32_t>(state.members.size()));
}

}  // namespace henge
