// The view of the keys that one run of a job has: the keys that the sequencer has in memory, with a log to undo the
// run's changes.
//
// Lives within one step of the sequencer's loop or, if the run is long and yields to the loop, until the run ends. It
// replicates nothing: the caller puts the changes into a batch.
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

// The maximum number of keys that one command, transaction or script may use, in a normal and in a long run.
inline constexpr size_t kJobKeysMax = 131'072;
inline constexpr size_t kLongJobKeysMax = 400'000;
// For the limits on a job's keys, a long key name counts as one more key per this many bytes, because each name is in
// memory several times.
inline constexpr size_t kNameBytesOfKey = 512;
// The maximum number of keys in a short run, which never yields to the loop. A command that needs more is run again as
// a long job, which does yield.
inline constexpr size_t kShortJobKeysMax = 16'384;

class JobKeyspace final : public Keyspace {
 public:
  // `tenure` and `job` must outlive the keyspace. The job's first database must be a typed bucket in the cluster state
  // of `tenure`. A non-null `pause` makes this a long run, which calls `pause` regularly to let the loop do other work.
  // `pause` returns nullopt if it didn't yield, and otherwise a status that says whether the run may continue.
  using Pauser = std::function<std::optional<absl::Status>()>;
  JobKeyspace(Tenure& tenure, const CommandJob& job, int64_t now_ms, uint64_t seed, Pauser pause = nullptr);
  // Keeps the changes that were not undone.
  ~JobKeyspace() override;

  // Prefetches the commands' keys. Each key misses the CPU caches several times, and in one tight loop the misses
  // overlap.
  void Prefetch(std::span<const CommandWords> commands);
  // A run that meets a key that is not in memory (a cold key) is repeated once the key is loaded. A script that stops
  // at the first absent key would thus need one run per key (T37). Two methods avoid that. After
  // LeaveColdKeysToLongRun(), a short run asks to become a long run at the next cold key. After LoadColdKeysWith(), a
  // long run waits while `load` loads each cold key.
  void LeaveColdKeysToLongRun() { leaves_cold_keys_ = length_ == RunLength::kShort; }
  using ColdKeyLoader = std::function<absl::Status(const LoadedKeyPtr&)>;
  void LoadColdKeysWith(ColdKeyLoader load) { load_ = std::move(load); }

  void BeginCommand();
  // Restricts a command, or the commands of a transaction, to the slot of their first key, even if the tablet has other
  // slots (T56). Call it after BeginCommand().
  void KeepToSlotOf(std::span<const CommandWords> commands);
  // Adds the reply, or the error of an aborted command, to `result`. Returns false if the job must end here.
  bool EndCommand(std::string reply, JobResult* result);
  void UndoAll() { UndoTo(0); }

  struct Use {
    LoadedKeyPtr key;
    const JobDatabase* database = nullptr;
  };
  // Returns the keys that the run has used. The run has treated each key that is not loaded as absent.
  std::span<const Use> used() const { return used_; }
  bool lacks_keys() const { return lacks_keys_; }
  // Returns whether the run couldn't use a key because a set of changes from another site (a cut) is only half applied
  // (S32).
  bool awaits_cut() const { return awaits_cut_; }
  // Returns the keys in which the run has met too many expired fields. It has treated those keys as absent.
  std::span<const Use> overdue() const { return overdue_; }
  // Removes some expired fields from a key that overdue() has listed. Call it in place of running a command.
  void RemoveOverdueFields(const Use& use);
  // Returns why a long run has ended early, or OK. An interrupted run has no result.
  const absl::Status& interruption() const { return interruption_; }
  // Returns whether the last command has used keys of several hash slots, which a bucket that is spread over the nodes
  // would refuse. `commands` are as for KeepToSlotOf().
  bool CrossedSlots(std::span<const CommandWords> commands) const;
  std::string_view command_name() const { return first_call_ == nullptr ? "" : first_call_->name; }
  bool HasWritten(const LoadedKey& key) const { return key.saved_in > run_; }
  bool HasCreated(const LoadedKey& key) const { return key.created_in == run_; }
  // Returns whether a write of the run may let a blocked command finish.
  bool may_serve_waiters() const { return writes_ > quiet_writes_; }
  bool wrote() const { return !undo_.empty() || flushes_; }
  // Returns whether the run should merge the concurrent versions (siblings) of its keys in shared buckets into one.
  // Only the oldest site does that. Its tombstone collector asks for it by running WATCH on the keys (S26).
  bool joins_siblings() const { return call_ == "watch" && ring_->state().sites.is_first(); }
  // Returns whether the run has flushed a cache.
  bool flushes() const { return flushes_; }
  // Returns whether the run stores a value rather than only deleting. A nearly full disk refuses such a run.
  bool stores() const { return stores_; }
  std::vector<ChannelMessage> TakeMessages() { return std::move(messages_); }
  const std::vector<ChannelMessage>& messages() const { return messages_; }
  // Puts the changes of a successful run on a cache into the open batch, and counts its reads. The result reserves the
  // memory for the changes, so the caller must keep it until the batch has ended.
  std::shared_ptr<void> CloseCache(const SequencedRequest& request);

  int64_t now_ms() const override { return write_.now_ms; }
  uint64_t Random() override;
  const JobDatabase& database() const override { return *database_; }
  bool Select(int number) override;
  void BeginCall(const CommandSpec& command) override {
    call_ = command.name;
    if (!Allows(bucket_->role, BucketUse::kConsume)) CheckUse(UseOfCommand(command));
    // This command uses all keys. Within a transaction or script, a bucket that is spread over the nodes would refuse
    // it.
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
  // Returns false for a key that is too large to be loaded, so that a use of its members would abort the run.
  bool HasAllMembers(std::string_view key) { return Read(key).complete(); }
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
  // The state of a key before a command first changed it.
  struct Undo {
    LoadedKey* key = nullptr;
    uint64_t saved_in = 0;
    HeadCore head;
    size_t steps = 0;  // The length that the collection's own undo log had before the change.
    size_t member_bytes = 0;
    CacheMarks marks;
    size_t cache_bytes = 0;
  };

  struct ListedKeys {
    std::vector<std::set<std::string>> names;  // Indexed by segment.
    size_t used = 0;                           // How many of the run's `used_` keys have been added to `names`.
  };

  // After CLIENT NO-TOUCH, only TOUCH changes the idle time and the frequency of a key.
  bool CountsUses() const { return !job_.no_touch || call_ == "touch"; }
  // Returns the key for reading, or an empty stand-in if the key has expired.
  LoadedKey& Read(std::string_view key);
  // Works like Read(), but aborts unless all pieces of the string are in memory.
  LoadedKey& ReadString(std::string_view key);
  // Removes or hides the expired fields of the hash `found`. Returns a stand-in if there are too many of them.
  LoadedKey& WithoutExpiredFields(std::string_view key, LoadedKey& found);
  void RemoveExpiredFields(std::string_view key, LoadedKey& found, size_t count);
  // Returns the key for a write that creates or deletes it. Clears the key first if it has expired.
  LoadedKey& Open(std::string_view key);
  // Returns the key as it is, even if it has expired.
  LoadedKey& Held(std::string_view key);
  // Returns whether an expired key of the selected database *lapses*: it is hidden, but keeps its contents instead of
  // being cleared. That is needed if a sequencer at another site, or one that is cut off, may still extend the key's
  // expiry.
  bool MayLapse() const;
  LoadedKey& Find(std::string_view key);
  // Adds the key `name_` to the run and returns it. The run must be allowed to use that key.
  LoadedKey& UseNamedKey();
  // Continues after the loop has run other work, unless `may_go_on` is an error. Returns false if the run is aborted.
  bool Resume(absl::Status may_go_on);
  void UseBucket(const Bucket* bucket);

  // ---- Versions, in job_keyspace_versions.cc.
  // Returns the key's version for WATCH in the form that WatchUse::kVersion asks for.
  int64_t PlainVersionOf(std::string_view key);
  // The next two methods require that `key` doesn't exist. They leave its name in `name_`.
  AbsentVersion AbsentVersionOf(std::string_view key);
  bool MayHaveExisted(std::string_view key, const AbsentVersion& watched);

  // ---- Shared buckets, in job_keyspace_sites.cc.
  static BucketUse UseOfCommand(const CommandSpec& command);
  // Aborts unless the selected database allows `use` at this site (S4).
  void CheckUse(BucketUse use);
  // Returns whether this site may write that the key has expired. In a shared bucket only the home site may, and only
  // once no extension of the expiry can still arrive from another site (S28).
  bool MayLapseHere(const LoadedKey& key) const;
  // Returns the time up to which expired fields are removed. Fields that expired later are only hidden.
  int64_t FieldsLapseUntil() const;
  // Returns whether the selected database is shared, and the release of every site can read the newer kinds of record
  // content: fractional increments, bounds of scores, and renewals of expiries (S6).
  bool SitesKnowAllParts() const { return bucket_->shared() && ring_->state().sites.uses_cuts(); }
  bool MustAwaitCut(const LoadedKey& key) const;

  // Sets the bucket and the key of `name_`, but not its partition.
  void Name(const Bucket& bucket, std::string_view key);
  // Finds `name_` among the keys that the run has already used. After an interruption, the run may use no others.
  LoadedKey& FindUsed();
  bool MayUseSlotOf(std::string_view key, PartitionId partition) const;
  void NoteSlotOf(const LoadedKey& key);
  bool HasUsableListing(const KeySelection& wanted) const;
  // Returns the database's key names: the list that came with the job, plus the keys in memory. Returns null if the run
  // is aborted.
  const ListedKeys* ListKeys(const KeySelection& wanted);
  void AddToListed(const RecordKey& key, ListedKeys* listed);
  void Need(JobResult::Need need, int database);
  // Aborts and returns false unless all members of the key are in memory.
  bool CheckComplete(const LoadedKey& key);
  // Runs `change` so that it can be undone, and counts its bytes.
  void Write(LoadedKey& key, absl::FunctionRef<void()> change);
  // Runs `change` on the key, which is created if absent, and checks the limits. `bytes` is the size of the new value.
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
  HeadWrite write_;  // The writer and the time for writes in the selected database.
  uint64_t random_;
  const uint64_t run_;
  const RingPtr ring_;
  const Bucket* const first_bucket_;
  HeldCache* const cache_;  // Null unless the job uses a cache. Such a job uses no other bucket.
  const bool has_large_keys_;
  const Pauser pause_;
  const RunLength length_;
  absl::Status interruption_;
  // The number of keys in `used_`, where a key with a long name counts several times (kNameBytesOfKey).
  size_t counted_keys_ = 0;
  bool leaves_cold_keys_ = false;
  ColdKeyLoader load_;
  // The value of LoadedKeys::news() at the last pause. A change means that a key may have become unusable.
  uint64_t news_;
  size_t writes_ = 0;
  size_t quiet_writes_ = 0;  // How many of `writes_` can't let a blocked command finish.
  uint64_t hits_ = 0;
  uint64_t misses_ = 0;
  int64_t unevictable_growth_ = 0;
  bool refused_ = false;
  const JobDatabase* database_ = nullptr;
  const Bucket* bucket_ = nullptr;
  RecordKey name_;             // The key that was looked up last.
  LoadedKey* last_ = nullptr;  // The key named by `name_`, or null after a change of database.
  absl::InlinedVector<Use, 16> used_;
  std::map<RecordKey, LoadedKey> stand_ins_;  // Empty keys that stand in for keys that are not loaded.
  // An index of `used_`, which FindUsed() builds.
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, LoadedKey*> used_by_name_;
  bool lacks_keys_ = false;
  bool awaits_cut_ = false;
  std::vector<Use> overdue_;
  std::map<int, ListedKeys> listed_;  // Indexed by database number.
  bool stores_ = false;
  std::vector<Undo> undo_;
  std::vector<ChannelMessage> messages_;
  SubscriberCountsPtr subscribers_;  // Null until a command asks for the subscribers.
  int64_t changed_bytes_ = 0;        // The bytes of changed records and of messages.
  size_t held_bytes_ = 0;            // The bytes of the undo log and of the replies.
  // The fields below describe the current command.
  uint64_t command_ = 0;
  const CommandSpec* first_call_ = nullptr;
  const LoadedKey* first_key_ = nullptr;
  bool crosses_slots_ = false;
  std::optional<PartitionId> only_slot_;
  std::vector<std::string_view> named_keys_;
  std::string_view call_;
  std::vector<std::unique_ptr<std::string>> texts_;  // Strings joined from their pieces, kept for the current call.
  bool uses_keys_ = false;
  DiskNeed disk_need_;
  bool flushes_ = false;  // True if the command flushes a cache, which also ends the job.
  size_t first_undo_ = 0;
  size_t first_message_ = 0;
  std::optional<std::string> error_;
  JobResult::Need need_ = JobResult::Need::kNothing;
  int needed_database_ = 0;
  KeySelection wanted_;
};

}  // namespace henge
