// The sequencer's background cleanup of a partition's keys. It empties the pages (the further records) of deleted
// collections, and releases unused pages (T15). It clears expired keys that have pages (T18). In a record with many
// writers, it folds their separate sums of increments into one (T13).
//
// Owned by the tenure's KeyLoader, on the sequencer's loop. Work that can't be done at once waits for the key's next
// use.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sequencer/typed/tenure.h"

namespace henge {

class KeyLoader;
struct RecordLoad;

class KeyUpkeep {
 public:
  explicit KeyUpkeep(KeyLoader& loader) : loader_(loader) {}

  // Queues `key`, which a job has just used, if it needs upkeep.
  void Consider(const LoadedKeyPtr& key);
  // Writes one merged version for some of the key's records that have concurrent versions (S26).
  void MintJoins(const LoadedKeyPtr& key);

 private:
  // Runs passes until no key is queued. `owner` keeps this object alive.
  Task<void> Run(std::shared_ptr<KeyLoader> owner);
  // Does one batch of the work in `due_`.
  Task<void> Step();
  // Appends the key's main record and up to `pages` of its pages to `records`, if SettleRecord() might clean up any of
  // them.
  void ChooseRecords(const LoadedKeyPtr& key, size_t pages, std::vector<RecordLoad>* records);
  Task<absl::Status> Settle(std::span<RecordLoad> records);
  // Cleans up one record that was read from all owners: clears an expired key, releases an empty page, or adds up the
  // increments of old writers. No write from an era below `floor` can still arrive. Returns whether the key has
  // changed.
  bool SettleRecord(const RecordLoad& record, Era floor);
  void AskForRound(BucketId bucket);

  KeyLoader& loader_;
  std::vector<std::weak_ptr<LoadedKey>> wanted_;  // The keys for the next pass.
  std::vector<std::weak_ptr<LoadedKey>> due_;     // The keys left in this pass, taken from the back.
  bool running_ = false;
  MonotonicTime next_read_;  // The earliest time for the next read from all owners.
  std::optional<Era> asked_in_;
  std::optional<Era> asked_jointly_in_;
};

}  // namespace henge
