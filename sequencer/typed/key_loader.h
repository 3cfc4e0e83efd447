// Loads the keys of a tenure into memory, including all writes that earlier terms have acknowledged (T2).
//
// Each tenure has one loader, which its jobs and tasks share on the sequencer's loop. If the holders' copies of a key
// differ, the key goes into the next batch, so that no reply rests on a record that only a minority has.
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
  uint64_t changes = 0;                   // The count of changes by others when the read began.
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

  // Loads the heads of at most kLoadKeysMax keys. The loads of one turn share their messages. A key that somebody else
  // writes during the load doesn't become ready.
  StatusCompletion Load(std::span<const LoadedKeyPtr> keys);
  // Loads the pages that the key's head counts. All waiters for a collection share one load, which continues if they
  // give up.
  StatusCompletion LoadPages(const LoadedKeyPtr& key);

  // Loads the head and the pages of one key for the long job that has reserved the tenure. The job must not have used
  // the key yet.
  Task<absl::Status> LoadForLongJob(LoadedKeyPtr key);

  // The holders whose replies a load needs. Each must still be the process that was running at `since`.
  struct Witnesses {
    std::vector<MemberId> members;
    std::optional<MonotonicTime> since;
    CacheDoubts of_caches = {};
  };
  // Completes once a majority has everything that the witnesses have of these records.
  Task<absl::Status> Share(std::vector<RecordKey> keys, Witnesses witnesses);

  // Loads at most kLoadKeysMax records. A page must follow its head in `records`, unless that head is ready. Returns
  // the lowest floor among the holders that have answered.
  Task<absl::StatusOr<Era>> LoadRecords(std::span<RecordLoad> records, Witnesses witnesses,
                                        bool awaits_capacity = true);

  // Compares the Merkle roots that holders have reported after their promises with this node's. Once a majority is
  // equal, later loads read only the local replica.
  void CompareRoots(const Votes& votes, std::span<const uint64_t> roots);
  // Makes loads ask the other holders again, because this node has received a record from elsewhere.
  void DoubtOwnCopy();
  // Notes that the replica is writing a record from another site, and joins it into the loaded key if possible (S25).
  void TakeArrival(const RecordKey& name, const Object& record);

 private:
  struct PageLoad {
    StatusCompletions waiting;
    PageNumber next = 1;
    int lanes = 0;  // The number of RunLane() tasks still running.
    absl::Status status;
  };

  // Loads the heads that one turn has asked for. `self` keeps this object alive.
  Task<void> LoadWanted(std::shared_ptr<KeyLoader> self, std::vector<RecordLoad> heads, StatusCompletions waiting);
  Task<absl::Status> ShareCached(std::vector<RecordKey> keys, CacheDoubts doubts);
  Task<void> RunLane(std::shared_ptr<KeyLoader> self, LoadedKeyPtr key, PageLoad* load);
  Task<absl::StatusOr<Era>> AskHolders(std::span<RecordLoad> records, Witnesses witnesses);
  // Adds the holders' copies to `records`. Returns how many of the first records every reply has covered.
  absl::StatusOr<size_t> TakeAnswers(const Votes& votes, const Witnesses& witnesses, std::span<RecordLoad> records,
                                     Era* floor);
  absl::Status Install(RecordLoad* load);
  // Merges `record` into the loaded head. Returns whether the result is a new join, which no stored record holds yet.
  absl::StatusOr<bool> InstallHead(const RecordLoad& load, const Object& record);
  absl::StatusOr<bool> AbsorbHead(LoadedKey& key, const Object& record, TypedKey::Pages pages);
  bool JoinInPlace(LoadedKey& key, PageNumber page, const Object& record);

  const TenurePtr tenure_;
  std::vector<RecordLoad> wanted_;  // The heads that this turn has asked for.
  StatusCompletions waiting_;
  bool caught_up_ = false;
  std::vector<uint64_t> own_roots_;  // This node's most recent Merkle roots.
  std::map<RecordKey, PageLoad> page_loads_;
  KeyUpkeep upkeep_{*this};
  CutReceiver cuts_{*tenure_};
};
using KeyLoaderPtr = std::shared_ptr<KeyLoader>;

}  // namespace henge
