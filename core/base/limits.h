// Every bound of the system that is part of its contract, in one place. Units are in the names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"

namespace henge {

inline constexpr int kPartitionCount = 16384;
inline constexpr int kReplicasDefault = 3;

inline constexpr size_t kKeyBytesMax = 4096;
// In a tablet, a key is stored behind a tag.
inline constexpr size_t kStoredKeyBytesMax = kKeyBytesMax + 4;
// The key of a collection's page is longer than the collection's.
inline constexpr size_t kRecordKeyBytesMax = kStoredKeyBytesMax + 8;
inline constexpr size_t kValueBytesMax = size_t{1} << 20;
// A string, member or item of a typed bucket or a cache, from kLevelOfLargeKeys on.
inline constexpr size_t kTypedValueBytesMax = size_t{8} << 20;
// A string of a typed bucket that grows in pieces: 2^32 bits.
inline constexpr size_t kPiecedTextBytesMax = size_t{512} << 20;
inline constexpr size_t kBucketNameBytesMax = 64;
// Room for the version vector of a key that tens of thousands of restarts have written to.
inline constexpr size_t kContextBytesMax = size_t{1} << 20;

// INVALID_ARGUMENT, with advice, for a key or value that no node takes.
absl::Status CheckKey(std::string_view key);
absl::Status CheckValue(std::string_view value);

// A put that would leave a larger record is refused before its mint (P38). Replicas refuse no record for its size.
inline constexpr size_t kSiblingsMax = 100;
inline constexpr size_t kObjectBytesMax = size_t{4} << 20;

// One client frame and one peer frame. A peer frame has room for kReplicasMax objects of the largest size.
inline constexpr int kReplicasMax = 7;
inline constexpr size_t kClientFrameBytesMax = size_t{10} << 20;
inline constexpr size_t kPeerFrameBytesMax = size_t{64} << 20;
// On a socket between two members, a frame has room for the batch or the reply of a long job.
inline constexpr size_t kSocketFrameBytesMax = size_t{256} << 20;
// The bytes that may wait to be sent to one peer (P39), unless a setting says otherwise.
inline constexpr size_t kPeerQueueBytesDefault = size_t{32} << 20;
inline constexpr int kBatchItemsMax = 1024;

// A transaction of the client API. Its bytes are those of its keys, values and contexts.
inline constexpr size_t kTransactionItemsMax = 100;
inline constexpr size_t kTransactionBytesMax = size_t{4} << 20;
// A read of several keys at one instant. Its values may have kTransactionBytesMax.
inline constexpr size_t kGetManyKeysMax = 1000;

// The limits of a cluster state.
inline constexpr size_t kMembersMax = 1024;
inline constexpr size_t kBucketsMax = 4096;
inline constexpr size_t kMemberNameBytesMax = 64;
inline constexpr size_t kZoneBytesMax = 64;
inline constexpr size_t kAddressBytesMax = 261;  // a host name of 255 bytes, ':' and a port
inline constexpr uint32_t kWeightMax = 1'000'000;
// The databases of the Redis port have the numbers from 0 to this one less 1.
inline constexpr int kRedisDatabases = 16;

// How far ahead a value may expire: a TTL of a hundred years, or the last time that 64 bits can hold in nanoseconds.
inline constexpr uint64_t kTtlMsMax = uint64_t{100} * 365 * 86'400'000;
inline constexpr int64_t kExpiresAtMsMax = INT64_MAX / 1'000'000;

// INVALID_ARGUMENT, with advice, for an expiry that no node can keep.
absl::Status CheckTtl(uint64_t ttl_ms);
absl::Status CheckExpiresAt(int64_t expires_at_ms);

// The clients that may wait for one lock.
inline constexpr size_t kLockWaitersMax = 1024;
// Each renewal writes it again, and each waiter keeps its own in memory.
inline constexpr size_t kLockValueBytesMax = 4096;
// With less, a lock would end before its holder hears that it has it.
inline constexpr uint64_t kLockTtlMsMin = 100;

// A stamp that is further ahead of this node's wall clock does not advance its hybrid clock (P9).
inline constexpr int64_t kHlcAheadMaxMs = 60'000;

}  // namespace henge
