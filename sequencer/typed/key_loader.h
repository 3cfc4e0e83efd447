// Brings the keys of a tenure into memory, with all that earlier terms have acknowledged (T2).
//
// One for each tenure, on the sequencer's loop; shared by its jobs and its tasks. A key that the holders have in
// different forms goes into the next batch, so no reply rests on a record that only a minority has.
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

// One record of a key, while it is loaded.
struct RecordLoad {
  LoadedKeyPtr key;
  PageNumber page = 0;
  uint64_t changes = 0;                   // by others, when the read began
  std::vector<std::string> objects = {};  // this node's, then those that differ
  bool has_value = false;                 // in any of them
  bool has_record = false;                // likewise
};

class KeyLoader : public std::enable_shared_from_this<KeyLoader> {
 public:
  explicit KeyLoader(TenurePtr tenure) : tenure_(std::move(tenure)) {}

  Tenure& tenure() { return *tenure_; }
  KeyUpkeep& upkeep() { return upkeep_; }
  CutReceiver& cuts() { return cuts_; }
  bool caught_up() const { return caught_up_; }

  // The heads of at most kLoadKeysMax keys. The loads of one turn share their messages. A key that somebody else writes
  // meanwhile doesn't become ready.
  StatusCompletion Load(std::span<const LoadedKeyPtr> keys);
  // The pages that a head counts. All who wait for a collection share one load, which goes on if they give up.
  StatusCompletion LoadPages(const LoadedKeyPtr& key);

  // The head and the pages of one key, for the long job that has reserved the tenure and has not used the key yet.
  Task<absl::Status> LoadForLongJob(LoadedKeyPtr key);

  // Holders that a load must hear, in the same process that was running at `since`.
  struct Witnesses {
    std::vector<MemberId> members;
    std::optional<MonotonicTime> since;
    CacheDoubts of_caches = {};
  };
  // Ends once a majority has all that the witnesses have of these records.
  Task<absl::Status> Share(std::vector<RecordKey> keys, Witnesses witnesses);

  // At most kLoadKeysMax records; a page comes after its head, unless that is ready. Returns the lowest floor of those
  // who have answered.
  Task<absl::StatusOr<Era>> LoadRecords(std::span<RecordLoad> records, Witnesses witnesses,
                                        bool awaits_capacity = true);

  // The roots that holders have named after their promises. If a majority's equal this node's, loads stay local.
  void CompareRoots(const Votes& votes, std::span<const uint64_t> roots);
  // This node has got a record from somebody else.
  void DoubtOwnCopy();
  // This node's replica is writing a record that has come from another site. It is joined in memory if it can be (S25).
  void TakeArrival(const RecordKey& name, const Object& record);

 private:
  struct PageLoad {
    StatusCompletions waiting;
    PageNumber next = 1;
    int lanes = 0;  // that still run
    absl::Status status;
  };

  // `self` keeps this object.
  Task<void> LoadWanted(std::shared_ptr<KeyLoader> self, std::vector<RecordLoad> heads, StatusCompletions waiting);
  Task<absl::Status> ShareCached(std::vector<RecordKey> keys, CacheDoubts doubts);
  Task<void> RunLane(std::shared_ptr<KeyLoader> self, LoadedKeyPtr key, PageLoad* load);
  Task<absl::StatusOr<Era>> AskHolders(std::span<RecordLoad> records, Witnesses witnesses);
  // Returns for how many records all have answered.
  absl::StatusOr<size_t> TakeAnswers(const Votes& votes, const Witnesses& witnesses, std::span<RecordLoad> records,
                                     Era* floor);
  absl::Status Install(RecordLoad* load);
  // Returns whether the result is in no record yet.
  absl::StatusOr<bool> InstallHead(const RecordLoad& load, const Object& record);
  absl::StatusOr<bool> AbsorbHead(LoadedKey& key, const Object& record, TypedKey::Pages pages);
  bool JoinInPlace(LoadedKey& key, PageNumber page, const Object& record);

  const TenurePtr tenure_;
  std::vector<RecordLoad> wanted_;  // in this turn
  StatusCompletions waiting_;
  bool caught_up_ = false;
  std::vector<uint64_t> own_roots_;  // the last ones
  std::map<RecordKey, PageLoad> page_loads_;
  KeyUpkeep upkeep_{*this};
  CutReceiver cuts_{*tenure_};
};
using KeyLoaderPtr = std::shared_ptr<KeyLoader>;

}  // namespace henge
