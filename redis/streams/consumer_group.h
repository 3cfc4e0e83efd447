// A consumer group of a stream, as one command sees it. Lives on a handler's stack; views last until the command ends.
//
// Each unacknowledged entry has two members in the stream. Its *pending* member says which consumer has it. Its *owned*
// member is only an index by consumer. If both sides of a network partition deliver the same entry, the merge has one
// pending member and two owned ones. While the two kinds differ in number, reads use only the pending members, and Mend
// repairs the index.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redis/streams/stream_key.h"

namespace henge {

// A consumer that polls and gets nothing has its seen time written at most once in this interval.
inline constexpr int64_t kIdleConsumerWriteMs = 50;

struct PendingQuery {
  StreamIdRange range = {};
  size_t most = SIZE_MAX;
  std::optional<std::string_view> consumer = {};
  int64_t idle_ms_min = 0;
};

struct ConsumerFacts {
  ConsumerTimes times = {};
  int64_t pending = 0;
};

class ConsumerGroup {
 public:
  ConsumerGroup(StreamKey stream, std::string_view name);

  const StreamKey& stream() const { return stream_; }
  std::string_view name() const { return name_; }

  bool Exists() const { return stream_.Find(NameOfCursor()) != nullptr; }
  GroupCursor Cursor() const;
  // Sets the cursor, which also creates the group.
  void SetCursor(const GroupCursor& cursor) const;
  // Removes the group. Also removes any consumers and pending entries that a merge has left of a group that no longer
  // exists. Creates the stream if it is absent.
  void Destroy() const;

  size_t CountConsumers() const { return ConsumerRanks().size(); }
  // Returns all consumers, including those that exist only as the owner of a pending entry.
  std::map<std::string_view, ConsumerFacts> Consumers() const;
  // Returns one page of the stored consumers, in the order of their names.
  std::map<std::string_view, ConsumerFacts> ConsumersFrom(uint64_t offset, uint64_t count) const;
  bool HasConsumer(std::string_view consumer) const { return stream_.Find(NameOfConsumer(consumer)) != nullptr; }
  // Notes that the consumer has just asked for entries. `is_active` says that it got entries that are now pending. If
  // the consumer doesn't exist, creates it and publishes the keyspace event for that.
  void SeeConsumer(std::string_view consumer, bool is_active) const;
  void SetConsumer(std::string_view consumer, ConsumerTimes times) const;
  // Deletes the consumer and its pending entries. Returns the number of those entries.
  size_t DeleteConsumer(std::string_view consumer) const;

  size_t CountPending() const { return stream_.Ranks(pending_prefix_).size(); }
  // Returns the first and the last pending id. The group must have a pending entry.
  StreamIdRange PendingIds() const;
  std::vector<PendingEntry> Pending(const PendingQuery& query) const;
  std::optional<PendingEntry> FindPending(StreamId id) const;
  int64_t IdleMs(int64_t since_ms) const;
  // Both return false if the command has been aborted.
  bool SetPending(const PendingEntry& entry) const;
  bool ErasePending(const PendingEntry& entry) const;

  // Repairs a bounded portion of the index of pending entries by consumer, which a merge may have left inconsistent.
  // Writes nothing if the index is correct. Commands that may write call this.
  void Mend() const;

 private:
  std::string NameOfCursor() const { return StreamPrefix(StreamMember::kGroup).append(name_); }
  std::string NameOfConsumer(std::string_view consumer) const {
    return StreamPrefix(StreamMember::kConsumer, {name_}).append(consumer);
  }
  std::string OwnedPrefix(std::string_view consumer) const {
    return StreamPrefix(StreamMember::kOwned, {name_, consumer});
  }
  std::string NameOfOwned(const PendingEntry& entry) const {
    return WithStreamId(OwnedPrefix(entry.consumer), entry.id);
  }
  RankSpan ConsumerRanks() const { return stream_.Ranks(NameOfConsumer("")); }
  RankSpan OwnedRanks() const { return stream_.Ranks(StreamPrefix(StreamMember::kOwned, {name_})); }
  bool IsIndexed() const { return OwnedRanks().size() == CountPending(); }

  PendingEntry PendingOf(const Element& pending) const;
  // Returns the pending entry that `owned`, an entry of the index by consumer, points to. Returns nullopt if the entry
  // was acknowledged or another consumer has it.
  std::optional<PendingEntry> PendingOfOwned(const Element& owned) const;

  StreamKey stream_;
  std::string_view name_;
  std::string pending_prefix_;
};

std::vector<ConsumerGroup> GroupsOfStream(const StreamKey& stream);

// Return the NOGROUP errors: the first for commands on pending entries, the second for XGROUP and XINFO.
std::string NoSuchStreamOrGroup(const ConsumerGroup& group);
std::string NoSuchGroup(const ConsumerGroup& group);

}  // namespace henge
