// Loads a partition's typed keys into the sequencer's memory, including all writes that earlier sequencers have
// acknowledged (T2).
//
// Each Tenure has one loader, which its jobs and tasks share on the sequencer's loop. If the replicas' copies of a key
// differ, the key is rewritten with the next batch, so that no reply depends on a record that only a minority has.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sequencer/terms/vote_round.h"
#include "sequencer/typed/cut_receiver.h"
#include "sequencer/typed/key_upkeep.h"
#include "sequencer/typed/tenure.h"

namespace henge {

// One record of a key while it is being loaded.
struct RecordLoad {
  LoadedKeyPtr key;
  PageNumber page = 0;
  // The value of LoadedKey::changes when the read began. It reveals a write by others during the read.
  uint64_t changes = 0;
  std::vector<std::string> objects = {};  // This node's copy, followed by the holders' copies that differ.
  bool has_value = false;                 // True if any copy holds a value.
  bool has_record = false;                // True if any copy exists, even as a tombstone.
};

class KeyLoader : public std::enable_shared_from_this<KeyLoader> {
 public:
  explicit KeyLoader(TenurePtr tenure) : tenure_(std::move(tenure)) {}

  Tenure& tenure() { return *tenure_; }
  KeyUpkeep& upkeep() { return upkeep_; }
  CutReceiver& cuts() { return cuts_; }
  bool caught_up() const { return caught_up_; }

  // Loads the heads (main records) of at most kLoadKeysMax keys. The loads of one loop iteration share their messages.
  // A key that somebody else writes during the load doesn't become ready.
  StatusCompletion Load(std::span<const LoadedKeyPtr> keys);
  // Loads the pages of the key: the further records that hold the members of a large collection. All callers for one
  // key share one load, which continues even if they stop waiting.
  StatusCompletion LoadPages(const LoadedKeyPtr& key);

  // Loads all records of one key for the long job that has reserved the partition. The job must not have used the key
  // yet.
  Task<absl::Status> LoadForLongJob(LoadedKeyPtr key);

  // The replicas that must answer a load. None of them may have restarted since the time `since`.
  struct Witnesses {
    std::vector<MemberId> members;
    std::optional<MonotonicTime> since;
    CacheDoubts of_caches = {};
  };
  // Replicates these records, and completes once a majority has every version of them that the members in `witnesses`
  // have.
  Task<absl::Status> Share(std::vector<RecordKey> keys, Witnesses witnesses);

  // Loads at most kLoadKeysMax records. A collection's page must come after its key's main record (the head) in
  // `records`, unless that head is ready. Returns the lowest floor among the replicas that have answered. A replica's
  // floor is the oldest era from which it still accepts writes.
  Task<absl::StatusOr<Era>> LoadRecords(std::span<RecordLoad> records, Witnesses witnesses,
                                        bool awaits_capacity = true);

  // Compares this node's Merkle root with the `roots` that the other replicas have reported after electing this node.
  // Once a majority has equal roots, later loads read only the local replica.
  void CompareRoots(const Votes& votes, std::span<const uint64_t> roots);
  // Makes loads ask the other holders again, because this node has received a record from elsewhere.
  void DoubtOwnCopy();
  // Notes that the replica is writing a record from another site. If possible, merges the record into the key in
  // memory, which saves reloading the key (S25).
  void TakeArrival(const RecordKey& name, const Object& record);

 private:
  struct PageLoad {
    StatusCompletions waiting;
    PageNumber next = 1;
    int lanes = 0;  // The number of RunLane() tasks still running.
    absl::Status status;
  };

  // Loads the heads (main records) that were requested in one loop iteration. `self` keeps this object alive.
  Task<void> LoadWanted(std::shared_ptr<KeyLoader> self, std::vector<RecordLoad> heads, StatusCompletions waiting);
  Task<absl::Status> ShareCached(std::vector<RecordKey> keys, CacheDoubts doubts);
  Task<void> RunLane(std::shared_ptr<KeyLoader> self, LoadedKeyPtr key, PageLoad* load);
  Task<absl::StatusOr<Era>> AskHolders(std::span<RecordLoad> records, Witnesses witnesses);
  // Adds the holders' copies to `records`. Returns how many of the first records every reply has covered.
  absl::StatusOr<size_t> TakeAnswers(const Votes& votes, const Witnesses& witnesses, std::span<RecordLoad> records,
                                     Era* floor);
  absl::Status Install(RecordLoad* load);
  // Merges `record` into the key's main record in memory. Returns whether the merge has made a new state, which no
  // stored record holds yet.
  absl::StatusOr<bool> InstallHead(const RecordLoad& load, const Object& record);
  absl::StatusOr<bool> AbsorbHead(LoadedKey& key, const Object& record, TypedKey::Pages pages);
  bool JoinInPlace(LoadedKey& key, PageNumber page, const Object& record);

  const TenurePtr tenure_;
  std::vector<RecordLoad> wanted_;  // The keys' main records that were requested in this loop iteration.
  StatusCompletions waiting_;
  bool caught_up_ = false;
  std::vector<uint64_t> own_roots_;  // This node's most recent Merkle roots.
  std::map<RecordKey, PageLoad> page_loads_;
  KeyUpkeep upkeep_{*this};
  CutReceiver cuts_{*tenure_};
};
using KeyLoaderPtr = std::shared_ptr<KeyLoader>;

}  // namespace henge
