// The sizes of caches and buffers that fit the machine: shares of the memory that the process may use.
//
// One node takes at most a quarter of the memory for caches, typed keys and write buffers, so three nodes on one
// machine leave it room. The functions return at least `least`, or at most `most`, whatever the memory.
#pragma once

#include <cstdint>

#include "node/config/node_config.h"

namespace henge {

// Of the block cache, of the record cache, and of the replies that clients have not read.
int64_t FitCache(const NodeConfig& config, int64_t least);

// Of the buffers of all connections of clients, and of those of members.
int64_t FitNetwork(const NodeConfig& config, int64_t least);

// Of the large collections that the node serves, and of its cache buckets.
int64_t FitCollections(const NodeConfig& config, int64_t least);

// Of one Redis command. On its way to the disks it is in memory several times over.
int64_t FitCommand(const NodeConfig& config, int64_t most);
int64_t FitLargeCommands(const NodeConfig& config, int64_t usual);
// Of the names that the cluster's clients have subscribed to.
int64_t FitSubscriptions(const NodeConfig& config, int64_t usual);
// Of one write buffer. The disk must have room for all of them when puts are still accepted.
int64_t FitWriteBuffer(const NodeConfig& config, int64_t least);

// Of the keys and values of clients' requests in one shard, and of the messages that wait for one other member.
int64_t FitQueue(const NodeConfig& config, int64_t most);

}  // namespace henge
