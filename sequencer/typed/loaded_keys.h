// The typed keys that one shard's sequencer holds in memory.
//
// Owned by the TypedSequencer, on its loop. A key stays for as long as a job, a load or a batch points to it. The
// others go when memory is short, those first that were not used lately.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "core/model/ring/record_key.h"
#include "core/model/types/typed_record.h"
#include "core/runtime/executor.h"
#include "sequencer/typed/collection_memory.h"

namespace henge {

struct LoadedKey : TypedRecord {
  RecordKey key;
  uint64_t tenure = 0;
  bool ready = false;    // it includes this node's record, and a majority has it or gets it with `batch`
  uint32_t changes = 0;  // of this node's record, by others
  uint64_t batch = 0;    // the number of the last one with this key
  std::optional<TimerId> expiry_timer;
  int64_t timed_expiry_ms = 0;
  // Marks of JobKeyspace.
  uint64_t used_in = 0;
  uint64_t saved_in = 0;
  // Of LoadedKeys.
  size_t counted_bytes = 0;
  bool recent = true;
};
using LoadedKeyPtr = std::shared_ptr<LoadedKey>;

class LoadedKeys {
 public:
  LoadedKeys(Executor& loop, size_t bytes_max) : loop_(loop), bytes_max_(bytes_max) {}

  void UseMemory(std::shared_ptr<CollectionMemory> memory) { memory_ = std::move(memory); }

  // Not ready if it is new, or was loaded in another tenure.
  const LoadedKeyPtr& Of(const RecordKey& key, uint64_t tenure);
  // Somebody else writes `record` here. Returns false if that is no news.
  bool OnWrite(const RecordKey& key, const Object& record);
  // The head of a key of the present tenure has changed.
  void Recount(LoadedKey& key);
  void Trim();

  const std::list<LoadedKeyPtr>& all() const { return order_; }
  size_t bytes() const { return bytes_; }
  // Above all earlier ones.
  uint64_t NewMark() { return ++marks_; }

 private:
  using Place = std::list<LoadedKeyPtr>::iterator;
  void Drop(Place place);

  Executor& loop_;
  const size_t bytes_max_;
  std::shared_ptr<CollectionMemory> memory_ = std::make_shared<CollectionMemory>(SIZE_MAX / 2, 1);
  size_t bytes_ = 0;
  uint64_t marks_ = 0;
  std::list<LoadedKeyPtr> order_;  // the first one goes next
  absl::flat_hash_map<std::pair<BucketId, std::string_view>, Place> places_;
};

}  // namespace henge
