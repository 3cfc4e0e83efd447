#include "node/config/tuning_schema.h"

#include "node/config/core_shares.h"
#include "node/config/memory_shares.h"

namespace henge {
namespace {

constexpr ConfigKey kTuningSchema[] = {
    {"store.block_cache",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.block_cache_bytes; },
     {1 << 20, kConfigNoMax},
     "Cache of blocks that were read from the disk. auto: a sixteenth of the memory that the process may use, from "
     "32MiB to 4GiB.",
     FitCache},
    {"store.record_cache",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.record_cache_bytes; },
     {0, kConfigNoMax},
     "Cache of the records that were read or written last; it answers reads without the store. auto: a sixteenth of "
     "the memory that the process may use, from 56MiB to 4GiB. 0: none.",
     FitCache},
    {"store.write_buffer",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.write_buffer_bytes; },
     {1 << 20, int64_t{1} << 32},
     "Size of a write buffer, which gathers records in memory until they are written as a sorted table. auto: from "
     "16MiB to 64MiB, so that all write buffers together stay below a sixteenth of the memory and below "
     "store.free_for_writes.",
     FitWriteBuffer},
    {"store.write_buffers",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.store.write_buffers_max; },
     {2, 64},
     "How many write buffers there may be."},
    {"store.blob_min",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.blob_bytes_min; },
     {256, int64_t{1} << 30},
     "Values from this size go to files of their own, so that compactions needn't rewrite them. Each is then "
     "compressed alone, so similar values take more space."},
    {"store.compaction_threads",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.store.compaction_threads; },
     {1, 64},
     "How many threads share the work of compactions. auto: half of the cores that the process may use, from 1 to 16.",
     FitCompactionThreads},
    {"store.free_for_writes",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.free_bytes_for_writes; },
     {0, kConfigNoMax},
     "With less free space than this on the disk, beside what the next compaction needs, puts are refused; reads and "
     "deletes go on. With less than twice as much, no copies from other members are taken. Not less than all write "
     "buffers together."},
    {"store.free_for_control",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.store.free_bytes_for_control; },
     {0, kConfigNoMax},
     "With less free space than this, deletes are refused too."},
    {"hints.bytes_max",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.hint_bytes_max; },
     {0, kConfigNoMax},
     "Size of all hints that this node keeps for members that don't answer; beyond it another node must store them. 0: "
     "none."},
    {"sites.journal_size",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.sites.journal_bytes_max; },
     {1 << 16, int64_t{1} << 36},
     "Size of this node's list of the changes that other sites lack, in memory and again on disk. Beyond it no change "
     "is lost, but a site that returns has to compare records to find them."},
    {"sites.away_max",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.sites.away_max; },
     {0, 365 * 86'400'000LL},
     "A site that has been silent for so long is removed by force, which loses the writes that only it has. Set it at "
     "one site only, since both sides of a split would do it. 0: never."},
    {"sites.check_interval",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.sites.check_interval; },
     {1'000, 365 * 86'400'000LL},
     "How often all records of shared buckets are compared with those of the other sites."},
    {"background.rate",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.background.bytes_per_second_max; },
     {1 << 16, int64_t{1} << 40},
     "How many bytes per second this node moves at most for hints, repairs and backups. The rate falls while requests "
     "of clients are slow, at most to 5 %. Moves of partitions and rebuilds may each take as much again. auto: 48MiB "
     "for each core that the process may use, from 96MiB to 1GiB.",
     FitBackgroundRate,
     /*reloadable=*/true},
    {"background.move_floor",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.background.move_floor_bytes_per_second; },
     {1 << 16, int64_t{1} << 40},
     "The bytes per second that moves of partitions and rebuilds of a lost disk keep on this node, however slow the "
     "requests of clients get. They never exceed background.rate. auto: 16MiB for each core, from 32MiB to 256MiB.",
     FitMoveFloor,
     /*reloadable=*/true},
    {"lww.future_stamps",
     ConfigKind::kChoice,
     [](NodeConfig& c) { return &c.node.exceed_future_stamps; },
     {.choices = "refuse|exceed"},
     "What becomes of a write in a last-writer-wins bucket if a wrong clock has stamped the key's last version in the "
     "future. refuse: it fails until that time has passed. exceed: it gets a later stamp still; see "
     "docs/reference/clocks.md."},
    {"scrub.pause",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.scrub.pause; },
     {1, 3'600'000},
     "The pause before each partition whose records are read from the disk and checked. By default a full store takes "
     "a day."},
    {"request.timeout",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.coordinator.budget_default; },
     {1, 600'000},
     "The timeout of a request that sets none."},
    {"request.timeout_max",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.coordinator.budget_max; },
     {1, 3'600'000},
     "The longest timeout that a request may set."},
    {"gossip.probe_interval",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.probe_interval; },
     {50, 60'000},
     "How often this node probes one of the other members."},
    {"gossip.probe_timeout",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.probe_timeout; },
     {10, 60'000},
     "Timeout of a direct probe, after which other members are asked to probe indirectly. Shorter than "
     "gossip.probe_interval."},
    {"gossip.suspicion_min",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.suspicion.min; },
     {50, 3'600'000},
     "How long a suspected member has to refute the suspicion before it is declared dead, if other members confirm "
     "it."},
    {"gossip.suspicion_max",
     ConfigKind::kDuration,
     [](NodeConfig& c) { return &c.node.gossip.suspicion.max; },
     {50, 3'600'000},
     "The same timeout while no other member has confirmed the suspicion. Not shorter than gossip.suspicion_min."},
    {"limits.in_flight",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.node.coordinator.in_flight_max; },
     {1, 1 << 20},
     "Requests of clients at once in one shard; more are answered RESOURCE_EXHAUSTED."},
    {"limits.in_flight_bytes",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.coordinator.in_flight_bytes_max; },
     {1 << 20, kConfigNoMax},
     "Size of their keys and values, in one shard. The large records that they read may take as much again. auto: a "
     "32nd of the memory that the process may use, from 16MiB to "
     "64MiB.",
     FitQueue},
    {"limits.peer_queue",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.peer_queue_bytes_max; },
     {1 << 20, int64_t{1} << 32},
     "What may wait to be sent to one peer. auto: a 32nd of the memory that the process may use, from 8MiB to 32MiB.",
     FitQueue},
    {"limits.network_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.network_memory_bytes_max; },
     {16 << 20, kConfigNoMax},
     "Buffers of all connections of clients together. Those of members, and those of the Redis port, may each take as "
     "much again. auto: a quarter of the "
     "memory that the process may use, from 128MiB to 256MiB.",
     FitNetwork},
    {"limits.reply_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.reply_bytes_max; },
     {16 << 20, kConfigNoMax},
     "Replies that clients have not read yet, of all clients together. What scans read at once may take as much again. "
     "auto: a sixteenth of the memory that the process may use, from 64MiB to 4GiB.",
     FitCache},
    {"limits.collection_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.collection_bytes_max; },
     {1 << 20, kConfigNoMax},
     "The large hashes, sets, lists and streams that this node serves. It unloads those that were not used lately, and "
     "none may grow beyond this. auto: a quarter of the memory that the process may use, at least 64MiB.",
     FitCollections},
    {"limits.command_size",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.command_bytes_max; },
     {kJobBytesMax, kLongJobBytesMax},
     "One Redis command. Its changes, its reply and the memory of its script are bounded in proportion. auto: 1/32 of "
     "the memory that the process may use, from 16MiB to 128MiB.",
     FitCommand},
    {"limits.command_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.command_memory_bytes_max; },
     {kJobBytesMax, kConfigNoMax},
     "The Redis commands above 8MiB of all clients together, until their replies. auto: 1/16 of the memory that the "
     "process may use, at least 32MiB.",
     FitLargeCommands},
    {"limits.subscription_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.subscription_bytes_max; },
     {1 << 20, kConfigNoMax},
     "The names of the channels and patterns that have subscribers anywhere in the cluster, which each node keeps. "
     "auto: 1/128 of the memory that the process may use, up to 2GiB; but at least 128MiB, or 1/16 if that is less.",
     FitSubscriptions},
    {"limits.flush_deletes",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.node.coordinator.flush_deletes_max; },
     {0, 1 << 30},
     "The records that FLUSHDB deletes one by one; a tenth of it in a spread bucket. A larger bucket is swapped for an "
     "empty one."},
    {"limits.tablet_size",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.splits.tablet_bytes_max; },
     {1 << 20, kConfigNoMax},
     "A tablet of a spread bucket splits when its records have more than this, before compression. It also sets the "
     "size from which `henge doctor` names a large hash tag."},
    {"limits.cache_memory",
     ConfigKind::kBytes,
     [](NodeConfig& c) { return &c.node.cache_bytes_max; },
     {1 << 20, kConfigNoMax},
     "All cache buckets on this node. If their bounds add up to more, each gets its share of this. auto: a quarter of "
     "the memory that the process may use, at least 64MiB.",
     FitCollections},
    {"limits.connections_per_host",
     ConfigKind::kInteger,
     [](NodeConfig& c) { return &c.connections_per_host_max; },
     {0, 1 << 20},
     "Connections of clients at once from one host: an IPv4 address, or an IPv6 network of 64 bits. Programs behind "
     "address translation count as one host. 0: any number."},
};

}  // namespace

std::span<const ConfigKey> TuningSchema() { return kTuningSchema; }

}  // namespace henge
