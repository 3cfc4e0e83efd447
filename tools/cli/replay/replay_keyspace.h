// Holds all databases of one Redis server in memory while its log is replayed. A LogReplay owns the keyspace, and one
// thread uses it.
//
// Nothing expires here. Redis logs a deletion when it removes a key or a field, and until then a command may renew the
// expiry.
//
// A *lost* key has an unknown value. Commands see an empty string for it, and whatever they compute from that string is
// lost too.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "redis/keyspace.h"

namespace henge::cli {

class ReplayKeyspace final : public Keyspace {
 public:
  // An index that owns its elements.
  struct OwnedMembers {
    explicit OwnedMembers(KeyType type) : index(type) {}
    ~OwnedMembers();
    OwnedMembers(const OwnedMembers&) = delete;
    OwnedMembers& operator=(const OwnedMembers&) = delete;

    MemberIndex index;
  };
  struct Value {
    std::string text;
    std::unique_ptr<OwnedMembers> members;  // null for a string
    int64_t expires_at_ms = 0;
    const std::string* loss = nullptr;  // If the replay could not compute the key's value, the reason. Null otherwise.
  };
  using Database = std::map<std::string, Value, std::less<>>;

  // The database numbers that command handlers see for their own database and for the target of MOVE or COPY. Redis may
  // have more databases than Henge's commands accept, so handlers never see the real numbers.
  static constexpr int kOwnDatabase = 0;
  static constexpr int kTargetDatabase = 1;

  // Resets the per-command state. Call it before each command. `target` is the database into which the command moves or
  // copies.
  void BeginCommand(int own, int target, int64_t now_ms);
  // Returns the error of the current command's Abort(), or "". An abort undoes nothing.
  const std::string& error() const { return error_; }
  // Marks `key` as lost: its value is unknown, for the reason `why`. The key keeps its expiry. A key that is already
  // lost keeps its earlier reason.
  void Lose(std::string_view key, const std::string& why);
  // Removes the keys of these hash slots from all databases. Only the first call reads all keys.
  void FlushSlots(int first, int last);
  std::map<int, Database>& databases() { return databases_; }

  int64_t now_ms() const override { return now_ms_; }
  uint64_t Random() override { return writes_; }
  const JobDatabase& database() const override { return database_; }
  bool Select(int number) override;
  KeyType TypeOf(std::string_view key) override;
  void Delete(std::string_view key) override;
  int64_t ExpiresAt(std::string_view key) override;
  void SetExpiry(std::string_view key, int64_t expires_at_ms) override;
  int64_t VersionOf(std::string_view /*key*/) override { return 0; }
  bool HasChanged(std::string_view /*key*/, int64_t /*version*/) override { return false; }
  std::vector<std::string> AllKeys() override;
  size_t value_bytes_max() const override { return kPiecedTextBytesMax; }
  std::string_view Text(std::string_view key) override;
  void SetText(std::string_view key, std::string text) override;
  void SetBits(std::string_view key, std::string text) override { SetText(key, std::move(text)); }
  void Add(std::string_view key, int64_t delta) override;
  size_t WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit) override;
  const MemberIndex& Members(std::string_view key) override;
  void SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                 Winner winner) override;
  void AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) override;
  void DeleteMember(std::string_view key, std::string_view name) override;
  void SetFieldExpiry(std::string_view key, std::string_view name, int64_t expires_at_ms) override;
  Origin OriginOfNextWrite(std::string_view /*key*/) override { return {.stamp = writes_ + 1}; }
  void Publish(ChannelMessage /*message*/) override {}
  void Abort(std::string error) override;
  bool aborted() const override { return !error_.empty(); }
  RunLength length() const override { return RunLength::kLong; }
  size_t command_bytes_max() const override { return kPiecedTextBytesMax; }

 private:
  Database& Selection() { return databases_[database_.number == kOwnDatabase ? own_ : target_]; }
  // Returns the value of `key` in the selected database, or null.
  Value* Find(std::string_view key);
  Value& FindOrCreate(std::string_view key);
  void PutMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                 int64_t expires_at_ms);

  std::map<int, Database> databases_;
  // The key names of all databases, by hash slot. The index may still list names that FLUSHDB or FLUSHALL removed. Most
  // logs never flush a slot, so the index is built only by the first FlushSlots().
  std::optional<std::map<int, std::set<std::string, std::less<>>>> names_by_slot_;
  std::set<std::string> losses_;
  uint64_t writes_ = 0;  // Counts the writes of members.

  // The fields below describe the command that is being replayed.
  JobDatabase database_{.number = kOwnDatabase, .role = Role::kWrite};
  int own_ = 0;
  int target_ = 0;
  int64_t now_ms_ = 0;
  std::string error_;
  const std::string* read_loss_ = nullptr;
  Database::value_type* found_ = nullptr;  // Caches the last lookup, since a command asks for one key many times.
  // Removed members and keys stay alive until the next command, because the current one may still refer to them.
  std::vector<Element::Ptr> removed_members_;
  std::vector<Database::node_type> removed_keys_;
};

}  // namespace henge::cli
