// Brings the keys of a tenure into memory, with all that earlier terms have acknowledged (T2), and folds them (T13).
//
// One for each tenure, on the sequencer's loop; shared by its jobs and its tasks. A key that the holders have in
// different forms goes into the next batch, so no reply rests on a record that only a minority has.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sequencer/terms/vote_round.h"
#include "sequencer/typed/tenure.h"

namespace henge {

class KeyLoader : public std::enable_shared_from_this<KeyLoader> {
 public:
  explicit KeyLoader(TenurePtr tenure) : tenure_(std::move(tenure)) {}

  Tenure& tenure() { return *tenure_; }

  // At most kLoadKeysMax keys. The loads of one turn share their messages. A key that somebody else writes meanwhile
  // doesn't become ready.
  Ending Load(std::span<const LoadedKeyPtr> keys);

  // Holders that a load must hear, in the same process that was running at `since`.
  struct Witnesses {
    std::vector<MemberId> members;
    std::optional<MonotonicTime> since;
  };
  // Ends once a majority has all that the witnesses have of these keys.
  Task<absl::Status> Share(std::vector<RecordKey> keys, Witnesses witnesses);

  // Folds the key soon, if it has many writers.
  void ConsiderFold(const LoadedKeyPtr& key);

  // The roots that holders have named after their promises. If a majority's equal this node's, loads stay local.
  void CompareRoots(const Votes& votes, std::span<const uint64_t> roots);
  // This node has got a record from somebody else.
  void DoubtOwnCopy();

 private:
  struct Loading {
    LoadedKeyPtr key;
    uint32_t changes = 0;
    std::vector<std::string> objects = {};  // this node's, then those that differ
  };

  // `self` keeps this object.
  Task<void> LoadWanted(std::shared_ptr<KeyLoader> self, std::vector<LoadedKeyPtr> keys, std::vector<Ending> waiting);
  Task<void> FoldWanted(std::shared_ptr<KeyLoader> self);
  // At most kLoadKeysMax keys. Both return the lowest floor of those who have answered.
  Task<absl::StatusOr<Era>> LoadPage(std::vector<LoadedKeyPtr> keys, Witnesses witnesses);
  Task<absl::StatusOr<Era>> AskHolders(std::vector<Loading>* page, Witnesses witnesses);
  // Returns for how many keys all have answered.
  absl::StatusOr<size_t> TakeAnswers(const Votes& votes, const Witnesses& witnesses, std::span<Loading> page,
                                     Era* floor);
  absl::Status Install(const Loading& loading);
  Task<absl::Status> AwaitRoom();
  // False if some of them have to wait for a round of reaping.
  Task<absl::StatusOr<bool>> Fold(std::vector<LoadedKeyPtr> keys);
  void AskForRound(BucketId bucket);

  const TenurePtr tenure_;
  std::vector<LoadedKeyPtr> wanted_;  // in this turn
  std::vector<Ending> waiting_;
  bool caught_up_ = false;
  std::vector<uint64_t> own_roots_;  // the last ones
  std::set<RecordKey> to_fold_;
  bool folding_ = false;
};
using KeyLoaderPtr = std::shared_ptr<KeyLoader>;

}  // namespace henge
