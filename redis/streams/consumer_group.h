// A consumer group of a stream, as one command sees it. Lives on a handler's stack; views last until the command ends.
//
// A *pending* member says which consumer has an entry. An *owned* member only finds it by that consumer. If both sides
// of a network partition deliver one entry, the merge has one pending member and two owned ones. While the two kinds
// differ in number, reads go through the pending members alone, and Mend brings them together again.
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

// A consumer that polls and gets nothing is written at most once in this time.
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
  // Creates the group.
  void SetCursor(const GroupCursor& cursor) const;
  // Also removes what a merge has left of a group that doesn't exist. Creates the stream.
  void Destroy() const;

  size_t CountConsumers() const { return ConsumerRanks().size(); }
  // With those that only a pending entry names.
  std::map<std::string_view, ConsumerFacts> Consumers() const;
  // A page of those that were created, by their names.
  std::map<std::string_view, ConsumerFacts> ConsumersFrom(uint64_t offset, uint64_t count) const;
  bool HasConsumer(std::string_view consumer) const { return stream_.Find(NameOfConsumer(consumer)) != nullptr; }
  // Notes the time at which the consumer has asked for entries. With `is_active`, some have become pending for it.
  // Creates it, with the event, if it is new.
  void SeeConsumer(std::string_view consumer, bool is_active) const;
  void SetConsumer(std::string_view consumer, ConsumerTimes times) const;
  // Returns the number of its pending entries, which go with it.
  size_t DeleteConsumer(std::string_view consumer) const;

  size_t CountPending() const { return stream_.Ranks(pending_prefix_).size(); }
  // The first and the last id; there is a pending entry.
  StreamIdRange PendingIds() const;
  std::vector<PendingEntry> Pending(const PendingQuery& query) const;
  std::optional<PendingEntry> FindPending(StreamId id) const;
  int64_t IdleMs(int64_t since_ms) const;
  // Both return false after an abort.
  bool SetPending(const PendingEntry& entry) const;
  bool ErasePending(const PendingEntry& entry) const;

  // A bounded part of the repair after a merge, for each command that may write. Otherwise it writes nothing.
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
  // Nothing if the entry is acknowledged, or another consumer has it.
  std::optional<PendingEntry> PendingOfOwned(const Element& owned) const;

  StreamKey stream_;
  std::string_view name_;
  std::string pending_prefix_;
};

std::vector<ConsumerGroup> GroupsOfStream(const StreamKey& stream);

// The errors of commands on pending entries, and of XGROUP and XINFO.
std::string NoSuchStreamOrGroup(const ConsumerGroup& group);
std::string NoSuchGroup(const ConsumerGroup& group);

}  // namespace henge
