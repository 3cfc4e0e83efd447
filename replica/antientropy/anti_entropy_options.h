// Settings and figures of anti-entropy. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/figures.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/model/trees/difference_watch.h"

namespace henge {

struct AntiEntropyOptions {
  // The pause between two rounds of a shard, varied at random by up to half. Each round compares with the next peer.
  Duration interval = std::chrono::seconds(3);
  // The same while a partition is recovering, because this replica's reads there don't count until that ends (P15).
  Duration interval_recovering = std::chrono::milliseconds(100);
  // A segment is scanned if its Merkle leaf differs twice, with this time between. A write reaches its last owner
  // sooner than that.
  Duration confirm = std::chrono::milliseconds(500);
  Duration call_time_max = std::chrono::seconds(2);
  size_t leaves_watched_max = size_t{1} << 16;
  int lanes = 16;  // segments that are repaired at the same time
  // Partitions that are copied at the same time. Most of the time of a small one is spent waiting for a sync.
  int copy_lanes = 64;
  // The least size (copy_window.h), divided among the shards. The few pages of the smallest window must arrive in time,
  // also on a slow link.
  size_t copy_page_bytes = size_t{64} << 10;
  // A partition that is recovering is copied into tables of this size (P45). Fewer bytes than the least are merged.
  size_t table_bytes = size_t{32} << 20;
  size_t table_bytes_min = size_t{256} << 10;
  Duration copy_time_max = std::chrono::seconds(5);  // for one page, including the peer's pauses for its clients
  // After this time a round leaves the remaining repairs to its peer's next turn.
  Duration repair_time_max = std::chrono::minutes(1);
};

struct ScrubOptions {
  Duration pause = std::chrono::seconds(5);  // before each partition: a full store takes about a day
  Duration pause_between_passes = std::chrono::hours(1);
  Duration confirm = std::chrono::milliseconds(200);
  // Before an unreadable segment is mended again, if an owner did not answer. It doubles with each attempt.
  Duration mend_again = std::chrono::seconds(5);
};

// The shard whose trees are compared.
struct AntiEntropyPlace {
  MemberId self;
  uint32_t shards = 1;
  uint32_t shard = 0;
};

struct AntiEntropyFigures : FigureSet {
  Counter rounds{this, "henge_aae_rounds_total", "Anti-entropy rounds with a peer that have ended."};
  Counter rounds_equal{this, "henge_aae_rounds_equal_total", "Anti-entropy rounds that found no difference."};
  Counter rounds_failed{this, "henge_aae_rounds_failed_total", "Anti-entropy rounds that failed."};
  Counter rounds_refused{this, "henge_aae_rounds_refused_total",
                         "Failed anti-entropy rounds with peers whose Merkle trees have other parameters (H27)."};
  Counter leaves_scanned{this, "henge_aae_segments_scanned_total", "Segments whose records were compared."};
  Counter copied{this, "henge_aae_partitions_copied_total", "Partitions copied page by page."};
  Counter leaves_left{this, "henge_aae_segments_left_total", "Segments that the peer was repairing already."};
  Counter repaired_here{this, "henge_aae_keys_repaired_total", "Records merged durably.", {"where", "here"}};
  Counter repaired_there{this, "henge_aae_keys_repaired_total", "", {"where", "peer"}};
  Counter bytes_moved{this, "henge_aae_bytes_total", "Bytes of records that anti-entropy transferred."};
  Counter refused{this, "henge_aae_refused_total", "Requests of peers about trees that can't be compared (H27)."};
  Gauge recovering{this, "henge_aae_recovering_partitions", "Partitions whose reads don't count (P15)."};
};

struct ScrubFigures : FigureSet {
  Counter passes{this, "henge_scrub_passes_total", "Passes over all partitions."};
  Counter partitions{this, "henge_scrub_partitions_total", "Partitions scrubbed."};
  Counter records{this, "henge_scrub_records_total", "Readable records scrubbed."};
  Counter leaves_rewritten{this, "henge_scrub_segments_rewritten_total",
                           "Merkle leaves that did not match their records: each is an alarm."};
  Counter unreadable{this, "henge_scrub_segments_unreadable_total", "Segments that could not be scanned."};
  Counter leaves_mended{this, "henge_scrub_segments_mended_total",
                        "Unreadable segments whose records came back from the other owners."};
};

// The differences between this node and one peer, as the rounds found them.
struct PeerEntropy {
  MemberId peer;
  uint64_t leaves_differing = 0;
  std::vector<DifferencesOf::OfPartition> partitions;  // the leaves, by partition; ascending
  // Bounds for the age of the oldest write that only one of the two has. The lower bound is the time since the round
  // that first found the difference. The upper bound is the time since the round before, if there was one.
  std::optional<Duration> oldest_min;
  std::optional<Duration> oldest_max;
  std::optional<Duration> finished;  // since the last complete round
  // The time since the start of the last round whose differences are all repaired. Both sides have everything that was
  // written before.
  std::optional<Duration> settled;
  bool unreachable = false;  // the peer is dead, or the last round with it failed
  // The XOR of this node's trees over the partitions that both own. If it is equal on both sides, both hold equal
  // records at this instant.
  uint64_t hash = 0;
  // The estimated time until the known differences are repaired. It includes the wait for the next round with this
  // peer. None if nothing was repaired yet, the peer is dead, or the last round with it failed.
  std::optional<Duration> convergence;
};

}  // namespace henge
