// The keys that a command works on. A sequencer implements this, and replicates what the command has changed.
//
// Used by one command at a time, on the sequencer's loop. A key that has expired is absent. So is a key that is not
// loaded: the sequencer then discards the run, and repeats it later (T37). So commands must have no other effects.
// A view is valid until its key changes.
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

  // Unix time. It stands still during a command, a transaction or a script (T18).
  virtual int64_t now_ms() const = 0;
  virtual uint64_t Random() = 0;

  // The selected database, with the client's role in it.
  virtual const JobDatabase& database() const = 0;
  // False if this command can't reach that database. `number` is below kRedisDatabases, or one that database() has had.
  virtual bool Select(int number) = 0;

  // The calls from here on are those of this command.
  virtual void BeginCall(const CommandSpec& /*command*/) {}

  // Returns the error for a command that names a key of another hash slot than the run may use. Using that key would
  // abort the run. The words have passed CheckWords.
  virtual std::optional<std::string> CheckSlotOf(const CommandSpec& /*command*/, const CommandWords& /*words*/) {
    return std::nullopt;
  }

  virtual KeyType TypeOf(std::string_view key) = 0;
  virtual void Delete(std::string_view key) = 0;
  // The key is absent. If it has only expired, it now stays away even if another side has renewed it (T18).
  virtual void DeleteExpired(std::string_view /*key*/) {}
  // Whether other sites may write the selected database, as any can after a forced move of its home. A command that
  // changes nothing here may have to outlast their writes, so it is written all the same (S29).
  virtual bool others_write() const { return false; }
  // For a command that would have deleted or replaced the key, and finds it absent.
  void DeleteUnseen(std::string_view key) {
    if (others_write()) DeleteExpired(key);
  }
  // Deletes all keys of the selected database. False if the caller has to delete them one by one.
  virtual bool Flush() { return false; }
  // Of a key that exists; 0 = never. A new key has the expiry that its bucket gives it.
  virtual int64_t ExpiresAt(std::string_view key) = 0;
  virtual void SetExpiry(std::string_view key, int64_t expires_at_ms) = 0;
  // Of a key that exists. None if the database doesn't track it. No abort undoes SetUse.
  virtual std::optional<KeyUse> UseOf(std::string_view /*key*/) { return std::nullopt; }
  virtual void SetUse(std::string_view /*key*/, KeyUse /*use*/) {}
  // For WATCH.
  virtual int64_t VersionOf(std::string_view key) = 0;
  virtual bool HasChanged(std::string_view key, int64_t version) = 0;
  // Of the selected database, ascending.
  virtual std::vector<std::string> AllKeys() = 0;
  // Whether the next two work. They need no list of all keys.
  virtual bool selects_keys() const { return false; }
  // It may have further keys, and some that are absent.
  struct Selected {
    std::vector<std::string> names;
    uint32_t end = KeySelection::kSegments;  // as far as it goes, which is at least as wanted
  };
  virtual Selected SelectKeys(const KeySelection& /*wanted*/) { return {AllKeys()}; }
  virtual uint32_t SegmentOfKey(std::string_view /*key*/) { return 0; }

  // Of one value, and of a string that grows by writes of its parts. If these differ, strings may lie in pieces.
  virtual size_t value_bytes_max() const { return kValueBytesMax; }
  virtual size_t text_bytes_max() const { return value_bytes_max(); }

  // The key is a string or absent. These create it, and keep its expiry. They differ in how they merge.
  virtual std::string_view Text(std::string_view key) = 0;
  virtual void SetText(std::string_view key, std::string text) = 0;
  // `text` has all bits that the string has.
  virtual void SetBits(std::string_view key, std::string text) = 0;
  // The string is an integer, and the sum fits.
  virtual void Add(std::string_view key, int64_t delta) = 0;
  // `text` is a HyperLogLog in which no register is lower than in the string.
  virtual void SetRegisters(std::string_view key, std::string text) { SetText(key, std::move(text)); }

  // For parts of a string that may be too long for Text. Zeros stand for the bytes beyond its end.
  virtual size_t TextSize(std::string_view key) { return Text(key).size(); }
  virtual std::string ReadText(std::string_view key, size_t offset, size_t size);
  enum class TextEdit : uint8_t {
    kBytes,
    kBits,
    kOnlySetsBits,
  };
  // Lengthens the string as far as needed. Returns the number of the bytes that it has written.
  virtual size_t WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit);

  // The key is a collection of `type`, or absent. It exists while it has a member. The value of a sorted set's member
  // is its score as a decimal number. An index is valid until its key changes, its elements until the command ends.
  // As they are here, these functions fit a database that holds only strings.
  virtual const MemberIndex& Members(std::string_view /*key*/) { return no_members_; }
  // Of concurrent values the newest wins, that with the greatest bytes, or the highest, lowest or first score. The last
  // three are as kNewest unless sites share the database.
  enum class Winner : uint8_t { kNewest, kGreatest, kHighest, kLowest, kFirst };
  virtual void SetMember(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/,
                         std::string_view /*value*/, Winner /*winner*/) {
    RefuseCollections();
  }
  // The member is absent, or an integer in its shortest form, and the sum fits. Concurrent increments add up.
  virtual void AddToMember(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/, int64_t /*delta*/) {
    RefuseCollections();
  }
  // Takes a number to `sum` by an increment that adds up with concurrent ones. A string has no `name`. False if it
  // can't, and the caller has to set the value.
  virtual bool AddUpTo(std::string_view /*key*/, KeyType /*type*/, std::string_view /*name*/,
                       std::string_view /*sum*/) {
    return false;
  }
  virtual void DeleteMember(std::string_view /*key*/, std::string_view /*name*/) {}
  // The field is absent. If it has only expired, it now stays away even if another site has renewed it (S29).
  virtual void DeleteExpiredField(std::string_view /*key*/, std::string_view /*name*/) {}
  // Of a field that a hash has; the time lies ahead, or is 0 for never. A new value ends it, but an increment doesn't.
  virtual void SetFieldExpiry(std::string_view /*key*/, std::string_view /*name*/, int64_t /*expires_at_ms*/) {
    RefuseCollections();
  }

  // For the names of new members, which must differ from those that another sequencer makes meanwhile.
  struct Origin {
    uint64_t stamp = 0;   // (Unix milliseconds << 16) + a counter, below 2^63; grows with each write of the key
    uint64_t writer = 0;  // random, for each tenure
    std::optional<MemberId> alone;      // this node, if it serves without a majority (T7)
    std::optional<uint32_t> site = {};  // in a shared database: the number of this site, which is 0 for the oldest
  };
  virtual Origin OriginOfNextWrite(std::string_view /*key*/) { return {}; }
  // Whether it serves alone, and marks the stream entries that it adds and delivers (T53).
  virtual bool marks_streams() const { return false; }
  // Whether a stream's consumer stores the time of its last entry beside that of its last poll.
  virtual bool keeps_consumer_times() const { return true; }
  // Says that the last write can't let a blocked command end, so that none has to try.
  virtual void NoteQuietWrite() {}
  // Whether the streams of the selected database note which entries they owe to their groups (S38).
  virtual bool shares_streams() const { return false; }
  // Returns a time up to which all other sites know the writes of the selected database. It has all that they have
  // written without that knowledge.
  virtual int64_t sites_exchanged_until_ms() const { return INT64_MAX; }

  // The functions after this one are only for a cache. Each new value resets the marks, and has a new `cas`.
  virtual bool is_cache() const { return false; }
  virtual CacheMarks MarksOf(std::string_view /*key*/) { return {}; }
  virtual void SetMarks(std::string_view /*key*/, const CacheMarks& /*marks*/) {}
  virtual CacheHistory HistoryOf(std::string_view /*key*/) { return {}; }
  // For the hit rate, and for eviction.
  virtual void NoteRead(std::string_view /*key*/, bool /*hit*/) {}

  // The message leaves once the changes are replicated.
  virtual void Publish(ChannelMessage message) = 0;
  // Those of the whole cluster. They stay the same during a run.
  virtual SubscriberCountsPtr Subscribers() { return std::make_shared<const SubscriberCounts>(); }

  // Undoes the whole command, transaction or script. Its reply is `error`, such as "ERR ...". The keyspace does this
  // itself for a key of another partition and beyond its limits; a write may then have no effect.
  virtual void Abort(std::string error) = 0;
  virtual bool aborted() const = 0;

  virtual RunLength length() const { return RunLength::kOnly; }
  // For BoundForCommandSize.
  virtual size_t command_bytes_max() const { return kLongJobBytesMax; }
  // As Abort, for a bound that depends on the length. A long run may follow.
  virtual void Exceed(std::string error) { Abort(std::move(error)); }
  // Only in a long run: it may let the loop do other work. No key changes meanwhile. False after an abort.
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
