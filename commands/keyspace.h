// The keys that a command works on. A sequencer implements this, and replicates what the command has changed.
//
// Used by one command at a time, on the sequencer's loop. A key that has expired is absent. So is a key that is not
// loaded: the sequencer then discards the run, and repeats it later (T37). So commands must have no other effects.
// A view is valid until its key changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/model/messages/command_message.h"
#include "core/model/types/typed_value.h"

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

  virtual KeyType TypeOf(std::string_view key) = 0;
  virtual void Delete(std::string_view key) = 0;
  // Of a key that exists; 0 = never. A new key has the expiry that its bucket gives it.
  virtual int64_t ExpiresAt(std::string_view key) = 0;
  virtual void SetExpiry(std::string_view key, int64_t expires_at_ms) = 0;
  // For WATCH.
  virtual int64_t VersionOf(std::string_view key) = 0;
  virtual bool HasChanged(std::string_view key, int64_t version) = 0;
  // Of the selected database, ascending.
  virtual std::vector<std::string> AllKeys() = 0;

  // The key is a string or absent. These create it, and keep its expiry. They differ in how they merge.
  virtual std::string_view Text(std::string_view key) = 0;
  virtual void SetText(std::string_view key, std::string text) = 0;
  // `text` has all bits that the string has.
  virtual void SetBits(std::string_view key, std::string text) = 0;
  // The string is an integer, and the sum fits.
  virtual void Add(std::string_view key, int64_t delta) = 0;

  // The key is a hash or absent. It exists while it has a field.
  using FieldList = std::vector<std::pair<std::string_view, std::string_view>>;
  virtual size_t FieldCount(std::string_view key) = 0;
  virtual std::optional<std::string_view> Field(std::string_view key, std::string_view name) = 0;
  // In the order of their creation.
  virtual FieldList Fields(std::string_view key) = 0;
  virtual void SetField(std::string_view key, std::string_view name, std::string value) = 0;
  virtual void AddToField(std::string_view key, std::string_view name, int64_t delta) = 0;
  virtual void DeleteField(std::string_view key, std::string_view name) = 0;

  // The message leaves once the changes are replicated.
  virtual void Publish(ChannelMessage message) = 0;

  // Undoes the whole command, transaction or script. Its reply is `error`, such as "ERR ...". The keyspace does this
  // itself for a key of another partition and beyond its limits; a write may then have no effect.
  virtual void Abort(std::string error) = 0;
  virtual bool aborted() const = 0;
};

}  // namespace henge
