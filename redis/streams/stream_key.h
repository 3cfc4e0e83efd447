// A key that is a stream or absent, as one command sees it. Lives on a command handler's stack, and charges the
// command's work budget.
//
// A stream's members merge independently, so no member may rely on another. For example, the stream's metadata
// (StreamFacts) may be missing, or older than the entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "redis/command_call.h"
#include "redis/pop_arguments.h"
#include "redis/streams/stream_format.h"

namespace henge {

// Approximate trimming removes entries in blocks of this size, as Redis does by default.
inline constexpr size_t kEntriesOfStreamBlock = 100;

// One entry of a stream. It is valid until the command ends.
struct StreamEntry {
  StreamId id;
  const Element* member = nullptr;  // Null if the entry was deleted.
};

// The facts about a stream from which a group's lag is computed.
struct StreamExtent {
  StreamFacts facts;
  int64_t length = 0;
  StreamId first;  // The id of the first entry; 0-0 if there is none.

  // Moves the cursor to `id`, which is the next entry after it, and updates its count of entries read.
  void Advance(GroupCursor* cursor, StreamId id) const;
  // Returns how many entries follow the cursor. As in Redis, that is unknown if XDEL has left gaps among them.
  std::optional<int64_t> Lag(const GroupCursor& cursor) const;
};

class StreamKey {
 public:
  StreamKey(CommandCall& call, std::string_view key) : call_(call), key_(key) {}

  CommandCall& call() const { return call_; }
  std::string_view key() const { return key_; }

  // Returns the stream's stored metadata, with the last id and the count of added entries raised where needed to cover
  // all present entries.
  StreamFacts Facts() const;
  // Stores the stream's metadata, which also creates the stream. Writes nothing if the metadata is unchanged.
  void SetFacts(const StreamFacts& facts) const;
  StreamExtent Extent() const;

  RankSpan EntryRanks() const { return Ranks(StreamPrefix(StreamMember::kEntry)); }
  std::vector<StreamEntry> Entries(StreamIdRange range, size_t most, bool backwards = false) const;
  StreamEntry Entry(StreamId id) const { return {id, Find(NameOfEntry(id))}; }
  static std::string NameOfEntry(StreamId id) { return WithStreamId(StreamPrefix(StreamMember::kEntry), id); }

  // These access members of any kind. `prefix` comes from StreamPrefix.
  const MemberIndex& members() const { return call_.keys.Members(key_); }
  const Element* Find(std::string_view name) const;
  RankSpan Ranks(std::string prefix) const;
  RankSpan Ranks(const std::string& prefix, StreamIdRange range) const;
  // Both return false if the command has been aborted.
  bool Write(std::string_view name, std::string_view value, Keyspace::Winner winner = Keyspace::Winner::kNewest) const;
  bool Erase(std::string_view name) const;

 private:
  size_t CountBelow(std::string_view name) const;

  CommandCall& call_;
  std::string_view key_;
};

void ReplyWithEntry(CommandCall& call, const StreamEntry& entry);
void ReplyWithEntries(CommandCall& call, std::span<const StreamEntry> entries);

// Adds 1 without overflow. A client may have set a count to any number.
constexpr int64_t SaturatedIncrement(int64_t count) { return count == INT64_MAX ? count : count + 1; }

}  // namespace henge
