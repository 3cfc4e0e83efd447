// The interface through which a command reads and writes keys. A sequencer implements it, and replicates the changes.
//
// Used by one command at a time, on the sequencer's loop. An expired key looks absent. So does a key that is not
// loaded: the sequencer then discards the run, and repeats it after the load (T37). Commands must therefore have no
// other side effects. A returned view is valid until its key changes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/model/messages/command_message.h"
#include "redis/command_spec.h"
#include "redis/lua/work_budget.h"
#include "redis/model/types/cache_marks.h"
#include "redis/model/types/key_use.h"
#include "redis/model/types/member_index.h"
#include "redis/model/types/typed_value.h"
#include "redis/subscriber_counts.h"

namespace henge {

class Keyspace {
 public:
  virtual ~Keyspace() = default;

  // Returns the Unix time, which stands still during a command, a transaction or a script (T18).
  virtual int64_t now_ms() const = 0;
  virtual uint64_t Random() = 0;

  // Returns the selected database, with the client's role in it.
  virtual const JobDatabase& database() const = 0;
  // Selects a database. Returns false if this command can't reach it. `number` must be below kRedisDatabases, or a
  // number that database() has returned.
  virtual bool Select(int number) = 0;

  // Announces the command on whose behalf the following calls are made.
  virtual void BeginCall(const CommandSpec& /*command*/) {}

  // Returns an error if the command names a key outside the hash slot that the run may use. Using such a key would
  // abort the run. The words must have passed CheckWords.
  virtual std::optional<std::string> CheckSlotOf(const CommandSpec& /*command*/, const CommandWords& /*words*/) {
    return std::nullopt;
  }

  virtual KeyType TypeOf(std::string_view key) = 0;
  virtual void Delete(std::string_view key) = 0;
  // Deletes a key that looks absent. If the key has only expired, it stays deleted even if a concurrent write across a
  // network partition has extended its expiry (T18).
  virtual void DeleteExpired(std::string_view /*key*/) {}
  // Returns whether other sites may write the selected database too. Even a database with one writing site allows that
  // after a forced failover. A command that changes nothing here must then still be written, to override the other
  // sites' concurrent writes (S29).
  virtual bool others_write() const { return false; }
  // Call this if a command would have deleted or replaced the key, but finds it absent. Another site may have the key.
  void DeleteUnseen(std::string_view key) {
    if (others_write()) DeleteExpired(key);
  }
  // Deletes all keys of the selected database. Returns false if the caller has to delete them one by one instead.
  virtual bool Flush() { return false; }
  // These methods get and set the expiry of an existing key, in Unix time; 0 = never. A new key starts with its
  // bucket's default.
  virtual int64_t ExpiresAt(std::string_view key) = 0;
  virtual void SetExpiry(std::string_view key, int64_t expires_at_ms) = 0;
  // These methods get and set how recently or how often an existing key was used. UseOf returns nullopt if the database
  // doesn't track that. An abort doesn't undo SetUse.
  virtual std::optional<KeyUse> UseOf(std::string_view /*key*/) { return std::nullopt; }
  virtual void SetUse(std::string_view /*key*/, KeyUse /*use*/) {}
  // WATCH takes a key's version with VersionOf, and EXEC checks it with HasChanged.
  virtual int64_t VersionOf(std::string_view key) = 0;
  virtual bool HasChanged(std::string_view key, int64_t version) = 0;
  // Returns the keys of the selected database in ascending order.
  virtual std::vector<std::string> AllKeys() = 0;
  // Returns whether SelectKeys and SegmentOfKey are implemented. They avoid listing all keys.
  virtual bool selects_keys() const { return false; }
  // The result of SelectKeys. It may include keys that were not asked for, and keys that are absent.
  struct Selected {
    std::vector<std::string> names;
    // Keys are divided into KeySelection::kSegments segments, and the result covers the segments below this number. It
    // is at least the `end` that was asked for.
    uint32_t end = KeySelection::kSegments;
  };
  virtual Selected SelectKeys(const KeySelection& /*wanted*/) { return {AllKeys()}; }
  virtual uint32_t SegmentOfKey(std::string_view /*key*/) { return 0; }

  // These methods return the size limits of one value, and of a string that grows by partial writes. If the limits
  // differ, long strings are stored in pieces.
  virtual size_t value_bytes_max() const { return kValueBytesMax; }
  virtual size_t text_bytes_max() const { return value_bytes_max(); }

  // Functions on strings. The key must be a string or absent. The writes create an absent key, and keep the expiry of
  // an existing one. They differ in how they merge with concurrent writes.
  virtual std::string_view Text(std::string_view key) = 0;
  virtual void SetText(std::string_view key, std::string text) = 0;
  // Writes a `text` that clears none of the string's bits. Concurrent writes of this kind are ORed.
  virtual void SetBits(std::string_view key, std::string text) = 0;
  // Increments the string, which must be an integer. The sum must not overflow.
  virtual void Add(std::string_view key, int64_t delta) = 0;
  // Writes a HyperLogLog in which no register is lower than in the current string.
  virtual void SetRegisters(std::string_view key, std::string text) { SetText(key, std::move(text)); }

  // These access parts of a string that may be too long for Text. Bytes beyond the string's end read as zeros.
  virtual size_t TextSize(std::string_view key) { return Text(key).size(); }
  virtual std::string ReadText(std::string_view key, size_t offset, size_t size);
  enum class TextEdit : uint8_t {
    kBytes,
    kBits,
    kOnlySetsBits,
  };
  // Writes `bytes` at `offset`, and lengthens the string if needed. Returns how many bytes it had to rewrite.
  virtual size_t WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit);

  // Functions on collections. The key must be a collection of `type`, or absent. It exists while it has a member. The
  // value of a sorted set's member is its score as decimal text. The default implementations suit a database that holds
  // only strings.
  //
  // Returns the key's members. The index is valid until the key changes, and its elements until the command ends.
  virtual const MemberIndex& Members(std::string_view /*key*/) { return no_members_; }
  // Selects which of a member's concurrent values wins: the newest, the one with the greatest bytes, or the highest,
  // lowest or first score. The last three act like kNewest unless the database is shared with other sites.
  enum class Winner : uint8_t { kNewest, kGreatest, kHighest, kLowest, kFirst };
  virtual void SetMember(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/,
                         std::string_view /*value*/, Winner /*winner*/) {
    RefuseCollections();
  }
  // Increments a member, which must be absent or an integer in its shortest form. The sum must not overflow. Concurrent
  // increments add up.
  virtual void AddToMember(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/, int64_t /*delta*/) {
    RefuseCollections();
  }
  // Sets a number to `sum`, but records the change as an increment, so that it adds up with concurrent increments.
  // `name` is the member, or empty for a string. Returns false if the change can't be recorded that way; the caller
  // must then set the value.
  virtual bool AddUpTo(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/,
                       std::string_view /*sum*/) {
    return false;
  }
  virtual void DeleteMember(std::string_view /*key*/, std::string_view /*name*/) {}
  // Deletes a field that looks absent. If the field has only expired, it stays deleted even if another site has
  // extended its expiry meanwhile (S29).
  virtual void DeleteExpiredField(std::string_view /*key*/, std::string_view /*name*/) {}
  // Sets the expiry of an existing field of a hash, to a future time or to 0 for never. A new value clears the expiry,
  // but an increment doesn't.
  virtual void SetFieldExpiry(std::string_view /*key*/, std::string_view /*name*/, int64_t /*expires_at_ms*/) {
    RefuseCollections();
  }

  // Identifies a write. A command that generates names for new members, such as the ids of stream entries, derives them
  // from these fields. The names then differ from those that another sequencer generates concurrently.
  struct Origin {
    // (Unix milliseconds << 16) + a counter. It is below 2^63, and grows with each write of the key.
    uint64_t stamp = 0;
    uint64_t writer = 0;                // A random id of this node's current period as the partition's sequencer.
    std::optional<MemberId> alone;      // This node's id, if it serves without a majority (T7).
    std::optional<uint32_t> site = {};  // This site's number, if the database is shared. The oldest site has 0.
  };
  virtual Origin OriginOfNextWrite(std::string_view /*key*/) { return {}; }
  // Returns whether this node serves without a majority. It must then record which stream entries it adds and delivers,
  // so that consumer groups miss no entry once the copies merge (T53).
  virtual bool marks_streams() const { return false; }
  // Returns whether a stream's consumer stores when it last got an entry, in addition to when it last polled.
  virtual bool keeps_consumer_times() const { return true; }
  // Notes that the last write can't unblock any command, so that no blocked command is retried for it.
  virtual void NoteQuietWrite() {}
  // Returns whether the selected database is shared with other sites, so that its streams track which entries each
  // consumer group has yet to receive (S38).
  virtual bool shares_streams() const { return false; }
  // Returns a Unix time up to which all other sites have received this site's writes to the selected database. This
  // site has also received everything that the other sites wrote before those writes reached them.
  virtual int64_t sites_exchanged_until_ms() const { return INT64_MAX; }

  // Returns whether the database is a cache. The next four functions are only for caches. Each new value resets a key's
  // CacheMarks, its Memcached metadata, and gets a new `cas`.
  virtual bool is_cache() const { return false; }
  virtual CacheMarks MarksOf(std::string_view /*key*/) { return {}; }
  virtual void SetMarks(std::string_view /*key*/, const CacheMarks& /*marks*/) {}
  virtual CacheHistory HistoryOf(std::string_view /*key*/) { return {}; }
  // Counts a read for the cache's hit rate, and for eviction.
  virtual void NoteRead(std::string_view /*key*/, bool /*hit*/) {}

  // Queues a pub/sub message, which is sent once the run's changes are replicated.
  virtual void Publish(ChannelMessage message) = 0;
  // Returns the subscriber counts of the whole cluster. They don't change during a run.
  virtual SubscriberCountsPtr Subscribers() { return std::make_shared<const SubscriberCounts>(); }

  // Undoes the whole command, transaction or script, and makes `error`, such as "ERR ...", its reply. The keyspace also
  // aborts by itself, on a key of another partition or when a limit is exceeded. So any write may have no effect.
  virtual void Abort(std::string error) = 0;
  virtual bool aborted() const = 0;

  virtual RunLength length() const { return RunLength::kOnly; }
  // Returns the limit on a command's size. BoundForCommandSize() scales the limits of long commands in proportion to
  // it.
  virtual size_t command_bytes_max() const { return kLongJobBytesMax; }
  // Like Abort(), for a limit on work or size that depends on length(). The sequencer may then repeat the commands with
  // the wider limits of RunLength::kLong.
  virtual void Exceed(std::string error) { Abort(std::move(error)); }
  // Lets the loop do other work for a while, if length() is RunLength::kLong. No key changes meanwhile. Returns false
  // after an abort.
  virtual bool Pause() { return !aborted(); }

 private:
  void RefuseCollections() { Abort("ERR a linearizable bucket holds only strings: use a typed bucket"); }

  MemberIndex no_members_;
};

inline std::string Keyspace::ReadText(std::string_view key, size_t offset, size_t size) {
  const std::string_view text = Text(key);
  std::string bytes(text.substr(std::min(offset, text.size()), size));
  bytes.resize(size);
  return bytes;
}

inline size_t Keyspace::WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit) {
  std::string text(Text(key));
  const size_t size = std::max(text.size(), offset + bytes.size());
  text.resize(size);
  text.replace(offset, bytes.size(), bytes);
  if (edit == TextEdit::kOnlySetsBits) {
    SetBits(key, std::move(text));
  } else {
    SetText(key, std::move(text));
  }
  return size;
}

}  // namespace henge
