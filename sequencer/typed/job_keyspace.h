// The keyspace of one run of a job: the loaded keys of a tenure, with a log to undo what the run changes.
//
// Lives within one step of the sequencer's loop, or in a LongRun. Its changes go into no batch by themselves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "core/model/ring/shared_buckets.h"
#include "redis/disk_need.h"
#include "redis/keyspace.h"
#include "redis/model/types/text_pieces.h"
#include "sequencer/typed/tenure.h"

namespace henge {

// Of one command, transaction or script.
inline constexpr size_t kJobKeysMax = 131'072;
inline constexpr size_t kLongJobKeysMax = 400'000;
// A long name is in memory several times. It counts as a further key for each stretch of this size.
inline constexpr size_t kNameBytesOfKey = 512;
// Of a run that a long one may follow.
inline constexpr size_t kShortJobKeysMax = 16'384;

class JobKeyspace final : public Keyspace {
 public:
  // Both outlive it. The job's first database is a typed bucket of the tenure's ring.
  // With `pause` the run is long. That returns why it must not go on, if the loop has run meanwhile.
  using Pauser = std::function<std::optional<absl::Status>()>;
  JobKeyspace(Tenure& tenure, const CommandJob& job, int64_t now_ms, uint64_t seed, Pauser pause = nullptr);
  // What was not undone stays.
  ~JobKeyspace() override;

  // Each key misses the processor's caches several times. In one tight loop these misses overlap.
  void Prefetch(std::span<const CommandWords> commands);
  // A script that stops at each absent key finds only one further key in each run (T37). So a short run may ask for a
  // long one at the next key that is not loaded, and a long run may wait while `load` loads it.
  void LeaveColdKeysToLongRun() { leaves_cold_keys_ = length_ == RunLength::kShort; }
  using ColdKeyLoader = std::function<absl::Status(const LoadedKeyPtr&)>;
  void LoadColdKeysWith(ColdKeyLoader load) { load_ = std::move(load); }

  void BeginCommand();
  // After that, for a command or the commands of a transaction. They may use only the slot of their first key,
  // whichever other slots the tablet has (T56).
  void KeepToSlotOf(std::span<const CommandWords> commands);
  // Adds the reply, or the error of a command that was aborted. False if the job has to end here.
  bool EndCommand(std::string reply, JobResult* result);
  void UndoAll() { UndoTo(0); }

  struct Use {
    LoadedKeyPtr key;
    const JobDatabase* database = nullptr;
  };
  // If one of them is not loaded, the run has taken it for absent.
  std::span<const Use> used() const { return used_; }
  bool lacks_keys() const { return lacks_keys_; }
  // It lacks one because a cut of another site is half applied (S32).
  bool awaits_cut() const { return awaits_cut_; }
  // The keys in which the run has met too many expired fields. It has taken them for absent.
  std::span<const Use> overdue() const { return overdue_; }
  // In place of a command: removes some of them.
  void RemoveOverdueFields(const Use& use);
  // Why a long run has ended early. It then has no result.
  const absl::Status& interruption() const { return interruption_; }
  // Whether the last command would fail in a spread bucket. `commands` are as for KeepToSlotOf().
  bool CrossedSlots(std::span<const CommandWords> commands) const;
  std::string_view command_name() const { return first_call_ == nullptr ? "" : first_call_->name; }
  bool HasWritten(const LoadedKey& key) const { return key.saved_in > run_; }
  bool HasCreated(const LoadedKey& key) const { return key.created_in == run_; }
  // Whether a write of the run may let a blocked command end.
  bool may_serve_waiters() const { return writes_ > quiet_writes_; }
  bool wrote() const { return !undo_.empty() || flushes_; }
  // Whether the siblings of its shared keys are to be joined. The first site's reaper asks for that with WATCH (S26).
  bool joins_siblings() const { return call_ == "watch" && ring_->state().sites.is_first(); }
  // Whether it has emptied a cache.
  bool flushes() const { return flushes_; }
  // Whether a nearly full disk refuses it.
  bool stores() const { return stores_; }
  std::vector<ChannelMessage> TakeMessages() { return std::move(messages_); }
  // For a run on a cache that counts: puts its changes into the open batch, and counts its reads. The result reserves
  // their memory, and is to be kept until the batch has ended.
  std::shared_ptr<void> CloseCache(const SequencedRequest& request);

  int64_t now_ms() const override { return write_.now_ms; }
  uint64_t Random() override;
  const JobDatabase& database() const override { return *database_; }
  bool Select(int number) override;
  void BeginCall(const CommandSpec& command) override {
    call_ = command.name;
    if (!Allows(bucket_->role, BucketUse::kConsume)) CheckUse(UseOfCommand(command));
    // A spread bucket can't list its keys within a transaction or script.
    if (command.Has(CommandSpec::kAllKeys) && (job_.transaction || first_call_ != nullptr)) crosses_slots_ = true;
    if (first_call_ == nullptr) first_call_ = &command;
    texts_.clear();
    uses_keys_ = CountsUses() && !command.Has(CommandSpec::kMetadataOnly | CommandSpec::kAllKeys);
  }
  std::optional<std::string> CheckSlotOf(const CommandSpec& command, const CommandWords& words) override;
  KeyType TypeOf(std::string_view key) override { return Read(key).type(); }
  void Delete(std::string_view key) override;
  void DeleteExpired(std::string_view key) override;
  bool others_write() const override { return bucket_->shared(); }
  bool Flush() override;
  int64_t ExpiresAt(std::string_view key) override;
  void SetExpiry(std::string_view key, int64_t expires_at_ms) override;
  std::optional<KeyUse> UseOf(std::string_view key) override;
  void SetUse(std::string_view key, KeyUse use) override { Held(key).use = use; }
  int64_t VersionOf(std::string_view key) override;
  bool HasChanged(std::string_view key, int64_t version) override;
  std::vector<std::string> AllKeys() override;
  bool selects_keys() const override { return tenure_.uses_entries() && !is_cache() && bucket_->tablets.is_together(); }
  Selected SelectKeys(const KeySelection& wanted) override;
  uint32_t SegmentOfKey(std::string_view key) override;
  size_t value_bytes_max() const override { return has_large_keys_ ? kTypedValueBytesMax : kValueBytesMax; }
  size_t text_bytes_max() const override {
    return has_large_keys_ && !is_cache() ? kPiecedTextBytesMax : value_bytes_max();
  }
  std::string_view Text(std::string_view key) override;
  size_t TextSize(std::string_view key) override { return SizeOfText(ReadString(key)); }
  std::string ReadText(std::string_view key, size_t offset, size_t size) override {
    return ReadOfText(ReadString(key), offset, size);
  }
  size_t WriteText(std::string_view key, size_t offset, std::string_view bytes, TextEdit edit) override;
  void SetText(std::string_view key, std::string text) override;
  void SetBits(std::string_view key, std::string text) override;
  void Add(std::string_view key, int64_t delta) override;
  void SetRegisters(std::string_view key, std::string text) override;
  const MemberIndex& Members(std::string_view key) override;
  void SetMember(std::string_view key, KeyType type, std::string_view name, std::string_view value,
                 Winner winner) override;
  void AddToMember(std::string_view key, KeyType type, std::string_view name, int64_t delta) override;
  bool AddUpTo(std::string_view key, KeyType type, std::string_view name, std::string_view sum) override;
  void DeleteMember(std::string_view key, std::string_view name) override;
  void DeleteExpiredField(std::string_view key, std::string_view name) override;
  void SetFieldExpiry(std::string_view key, std::string_view name, int64_t expires_at_ms) override;
  Origin OriginOfNextWrite(std::string_view key) override;
  bool marks_streams() const override { return tenure_.alone() && ring_->state().level >= kLevelOfStreamMarks; }
  bool keeps_consumer_times() const override {
    return (others_write() ? ring_->state().sites.level : ring_->state().level) >= kLevelOfConsumerTimes;
  }
  void NoteQuietWrite() override { ++quiet_writes_; }
  bool shares_streams() const override { return others_write() && ring_->state().sites.level >= kLevelOfOwedEntries; }
  int64_t sites_exchanged_until_ms() const override {
    return others_write() ? tenure_.core.reaping.sites_exchanged_until_ms : INT64_MAX;
  }
  bool is_cache() const override { return cache_ != nullptr; }
  CacheMarks MarksOf(std::string_view key) override;
  void SetMarks(std::string_view key, const CacheMarks& marks) override;
  CacheHistory HistoryOf(std::string_view key) override;
  void NoteRead(std::string_view key, bool hit) override;
  void Publish(ChannelMessage message) override;
  SubscriberCountsPtr Subscribers() override {
    if (subscribers_ == nullptr) subscribers_ = tenure_.core.subscribers();
    return subscribers_;
  }
  void Abort(std::string error) override;
  bool aborted() const override { return error_.has_value(); }
  RunLength length() const override { return length_; }
  size_t command_bytes_max() const override { return tenure_.keys.command_bytes_max(); }
  void Exceed(std::string error) override;
  bool Pause() override;

 private:
  // A key before a command.
  struct Undo {
    LoadedKey* key = nullptr;
    uint64_t saved_in = 0;
    HeadCore head;
    size_t steps = 0;  // of its collection
    size_t member_bytes = 0;
    CacheMarks marks;
    size_t cache_bytes = 0;
  };

  struct ListedKeys {
    std::vector<std::set<std::string>> names;  // by segment
    size_t used = 0;                           // so many of the run's keys have been added
  };

  // After CLIENT NO-TOUCH, only TOUCH changes the idle time and the frequency of a key.
  bool CountsUses() const { return !job_.no_touch || call_ == "touch"; }
  // An empty stand-in if it has expired.
  LoadedKey& Read(std::string_view key);
  // The same, but it aborts unless all pieces are in memory.
  LoadedKey& ReadString(std::string_view key);
  // `found` is a hash. Returns a stand-in if too many of its fields have expired.
  LoadedKey& WithoutExpiredFields(std::string_view key, LoadedKey& found);
  void RemoveExpiredFields(std::string_view key, LoadedKey& found, size_t count);
  // For a write that creates or deletes the key. Clears it first if it has expired.
  LoadedKey& Open(std::string_view key);
  // As it is.
  LoadedKey& Held(std::string_view key);
  // Whether another sequencer may renew a key of the selected database, and its head can wait for that.
  bool MayLapse() const;
  LoadedKey& Find(std::string_view key);
  // For `name_`, which the run may use.
  LoadedKey& UseNamedKey();
  // The loop has run in between. `may_go_on` is what the pause has returned.
  bool Resume(absl::Status may_go_on);
  void UseBucket(const Bucket* bucket);

  // ---- Versions, in job_keyspace_versions.cc.
  // Returns the version under WatchUse::kVersion.
  int64_t PlainVersionOf(std::string_view key);
  // Both need a key that is absent, and leave its name in `name_`.
  AbsentVersion AbsentVersionOf(std::string_view key);
  bool MayHaveExisted(std::string_view key, const AbsentVersion& watched);

  // ---- Shared buckets, in job_keyspace_sites.cc.
  static BucketUse UseOfCommand(const CommandSpec& command);
  // Aborts unless the selected database allows that at this site (S4).
  void CheckUse(BucketUse use);
  // Only the home lets an expired key lapse, once no renewal can be on its way from another site (S28).
  bool MayLapseHere(const LoadedKey& key) const;
  // The same for fields: those that have expired by then are removed, and the others only hidden.
  int64_t FieldsLapseUntil() const;
  // Whether all sites of the selected database know fractions, bounds of scores and renewals (S6).
  bool SitesKnowAllParts() const { return bucket_->shared() && ring_->state().sites.uses_cuts(); }
  bool MustAwaitCut(const LoadedKey& key) const;

  // Sets `name_` to a key of `bucket`, but for the partition.
  void Name(const Bucket& bucket, std::string_view key);
  // After an interruption the run has only the keys that it has used.
  LoadedKey& FindUsed();
  bool MayUseSlotOf(std::string_view key, PartitionId partition) const;
  void NoteSlotOf(const LoadedKey& key);
  bool HasUsableListing(const KeySelection& wanted) const;
  // Those of the listing and those in memory. Null after an abort.
  const ListedKeys* ListKeys(const KeySelection& wanted);
  void AddToListed(const RecordKey& key, ListedKeys* listed);
  void Need(JobResult::Need need, int database);
  // Aborts unless all its members are in memory.
  bool CheckComplete(const LoadedKey& key);
  // Runs `change` so that it can be undone, and counts its bytes.
  void Write(LoadedKey& key, absl::FunctionRef<void()> change);
  // Runs `change` on the key, which it creates if it is absent, and checks the limits. `bytes` are of the new value.
  void Store(std::string_view key, KeyType type, size_t bytes, absl::FunctionRef<void(LoadedKey&)> change);
  void CheckSize();
  void CheckGrowth();
  void CheckCacheCapacity();
  bool CacheHasCapacityFor(int64_t growth) const;
  void DeleteFlushed(LoadedKey& key);
  void UndoTo(size_t length);

  Tenure& tenure_;
  const CommandJob& job_;
  const CellWriter local_writer_;
  const CellWriter shared_writer_;
  HeadWrite write_;  // in the selected database
  uint64_t random_;
  const uint64_t run_;
  const RingPtr ring_;
  const Bucket* const first_bucket_;
  HeldCache* const cache_;  // a job that uses a cache uses no other bucket
  const bool has_large_keys_;
  const Pauser pause_;
  const RunLength length_;
  absl::Status interruption_;
  size_t counted_keys_ = 0;  // of `used_`, with their names
  bool leaves_cold_keys_ = false;
  ColdKeyLoader load_;
  uint64_t news_;  // of the loaded keys, at the last pause
  size_t writes_ = 0;
  size_t quiet_writes_ = 0;  // of those
  uint64_t hits_ = 0;
  uint64_t misses_ = 0;
  int64_t unevictable_growth_ = 0;
  bool refused_ = false;
  const JobDatabase* database_ = nullptr;
  const Bucket* bucket_ = nullptr;
  RecordKey name_;             // of the last key
  LoadedKey* last_ = nullptr;  // null after a change of the database
  absl::InlinedVector<Use, 16> used_;
  std::map<RecordKey, LoadedKey> stand_ins_;                                             // for keys that are not loaded
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, LoadedKey*> used_by_name_;  // of FindUsed
  bool lacks_keys_ = false;
  bool awaits_cut_ = false;
  std::vector<Use> overdue_;
  std::map<int, ListedKeys> listed_;  // by database
  bool stores_ = false;
  std::vector<Undo> undo_;
  std::vector<ChannelMessage> messages_;
  SubscriberCountsPtr subscribers_;  // null until a command asks
  int64_t changed_bytes_ = 0;        // of records and messages
  size_t held_bytes_ = 0;            // of the log and the replies
  // Of the present command:
  uint64_t command_ = 0;
  const CommandSpec* first_call_ = nullptr;
  const LoadedKey* first_key_ = nullptr;
  bool crosses_slots_ = false;
  std::optional<PartitionId> only_slot_;
  std::vector<std::string_view> named_keys_;
  std::string_view call_;
  std::vector<std::unique_ptr<std::string>> texts_;  // of strings in pieces, for the present call
  bool uses_keys_ = false;
  DiskNeed disk_need_;
  bool flushes_ = false;  // the job ends with such a command
  size_t first_undo_ = 0;
  size_t first_message_ = 0;
  std::optional<std::string> error_;
  JobResult::Need need_ = JobResult::Need::kNothing;
  int needed_database_ = 0;
  KeySelection wanted_;
};

}  // namespace henge
