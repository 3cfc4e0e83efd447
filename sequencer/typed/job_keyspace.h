// The keyspace of one run of a job: the loaded keys of a tenure, with a log to undo what the run changes.
//
// Lives within one step of the sequencer's loop. Its changes go into no batch by themselves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "commands/keyspace.h"
#include "sequencer/typed/tenure.h"

namespace henge {

class JobKeyspace final : public Keyspace {
 public:
  // Both outlive it. The job's first database is a typed bucket of the tenure's ring.
  JobKeyspace(Tenure& tenure, const CommandJob& job, int64_t now_ms, uint64_t seed);

  void BeginCommand();
  // Adds the reply, or the error of a command that was aborted. False if the job has to end here.
  bool EndCommand(std::string reply, JobResult* result);
  void UndoAll() { UndoTo(0); }

  struct Use {
    LoadedKeyPtr key;
    const JobDatabase* database = nullptr;
  };
  // If one of them is not ready, the run has taken it for absent.
  const std::vector<Use>& used() const { return used_; }
  bool lacks_keys() const { return lacks_keys_; }
  bool HasWritten(const LoadedKey& key) const { return key.saved_in > run_; }
  bool wrote() const { return !undo_.empty(); }
  bool stores() const { return stores_; }
  std::vector<ChannelMessage> TakeMessages() { return std::move(messages_); }

  int64_t now_ms() const override { return write_.now_ms; }
  uint64_t Random() override;
  const JobDatabase& database() const override { return *database_; }
  bool Select(int number) override;
  KeyType TypeOf(std::string_view key) override { return Read(key).head.type(); }
  void Delete(std::string_view key) override;
  int64_t ExpiresAt(std::string_view key) override;
  void SetExpiry(std::string_view key, int64_t expires_at_ms) override;
  int64_t VersionOf(std::string_view key) override;
  bool HasChanged(std::string_view key, int64_t version) override;
  std::vector<std::string> AllKeys() override;
  std::string_view Text(std::string_view key) override { return Read(key).head.string.text(); }
  void SetText(std::string_view key, std::string text) override;
  void SetBits(std::string_view key, std::string text) override;
  void Add(std::string_view key, int64_t delta) override;
  size_t FieldCount(std::string_view key) override { return Read(key).head.fields.size(); }
  std::optional<std::string_view> Field(std::string_view key, std::string_view name) override;
  FieldList Fields(std::string_view key) override { return Read(key).head.FieldsInOrder(); }
  void SetField(std::string_view key, std::string_view name, std::string value) override;
  void AddToField(std::string_view key, std::string_view name, int64_t delta) override;
  void DeleteField(std::string_view key, std::string_view name) override;
  void Publish(ChannelMessage message) override;
  void Abort(std::string error) override;
  bool aborted() const override { return error_.has_value(); }

 private:
  struct SavedField {
    std::string name;
    Cell cell;
  };
  struct Undo {
    LoadedKey* key = nullptr;
    uint64_t saved_in = 0;  // of the key before
    std::variant<HeadCore, SavedField, Head::Fields> saved;
  };

  // Deletes it first if it has expired.
  LoadedKey& Read(std::string_view key);
  LoadedKey& Find(std::string_view key);
  void Need(JobResult::Need need, int database);
  // Each notes what is about to change.
  Head& Save(LoadedKey& key);
  Head& SaveField(LoadedKey& key, std::string_view name);
  Head& SaveAll(LoadedKey& key);
  // Runs `change` on the key, which it creates if it is absent, and checks the limits. `bytes` are of the new value.
  template <class Change>
  void Store(std::string_view key, KeyType type, size_t bytes, Change change);
  void CheckSize();
  void UndoTo(size_t length);

  Tenure& tenure_;
  const CommandJob& job_;
  const HeadWrite write_;
  uint64_t random_;
  const uint64_t run_;
  const Bucket* const first_bucket_;
  const JobDatabase* database_ = nullptr;
  const Bucket* bucket_ = nullptr;
  RecordKey name_;             // of the last key
  LoadedKey* last_ = nullptr;  // null after a change of the database
  std::vector<Use> used_;
  std::map<RecordKey, LoadedKey> stand_ins_;  // for keys that are not ready
  bool lacks_keys_ = false;
  bool stores_ = false;
  std::vector<Undo> undo_;
  std::vector<ChannelMessage> messages_;
  int64_t changed_bytes_ = 0;  // of records and messages
  size_t held_bytes_ = 0;      // of the log and the replies
  // Of the present command:
  uint64_t command_ = 0;
  size_t first_undo_ = 0;
  size_t first_message_ = 0;
  std::optional<std::string> error_;
  JobResult need_;
};

}  // namespace henge
