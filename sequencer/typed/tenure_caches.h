// The part of a tenure that serves caches (docs/internals/design/0080-caches.md): it decides which copy is a hit (T25),
// and turns loaded keys into the changes of a batch. It moves large collections in steps, so that no size is too much
// for a message or a turn of the loop (T64).
//
// Owned by its Tenure, which has a term; on the sequencer's loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sequencer/model/cache/cache_message.h"
#include "sequencer/terms/vote_round.h"
#include "sequencer/typed/loaded_keys.h"

namespace henge {

class Tenure;

// What holders know of the batches that may lack a majority. A key of such a batch is deleted unless a copy shows what
// the batch has made of it (T8).
struct CacheDoubts {
  // That is a copy with at least this ballot.
  std::map<RecordKey, uint64_t> ballots = {};
  // These holders have named no ballots, as before kLevelOfCacheGaps. So each of them must hold the key.
  std::vector<MemberId> witnesses = {};

  bool empty() const { return ballots.empty() && witnesses.empty(); }
};

class TenureCaches {
 public:
  explicit TenureCaches(Tenure& tenure) : tenure_(tenure) {}

  bool knows_pages() const;

  // Before a run uses the key. Makes it ready, unless it is large or the other holders have to be asked.
  // With `doubts_miss`, they are asked even if the key has looked absent: one that was away may be back with its copy.
  void Open(const LoadedKeyPtr& key, bool doubts_miss = false);
  // Loads at most kLoadKeysMax such keys. The caller keeps the tenure.
  Task<absl::Status> Fetch(std::vector<LoadedKeyPtr> keys, CacheDoubts doubts);

  // After a run that counts.
  struct Usage {
    bool read = false;
    bool written = false;
    bool by_mutation = false;
    bool resent = false;  // an owner lacks the key
  };
  void Close(const LoadedKeyPtr& key, Usage usage);
  // Deletes all keys of a cache in this partition, with the open batch (T27). Returns the `flushed_at` of the keys that
  // are written after it.
  uint64_t Flush(BucketId bucket);
  // Above all earlier ones of the partition.
  uint64_t NextBallot();
  // A CAS value that no item of this cache has had, not even in the partition that it has left by a conversion.
  uint64_t NextCas(const Bucket& cache);

  // Of the open batch, which has these keys among others.
  CacheBatch TakeBatch(std::span<const LoadedKeyPtr> keys);
  // For RoundOptions::lacks_pages. Null if the batch has no patch.
  absl::AnyInvocable<void(std::string_view)> RefillerFor(const CacheBatch& batch);
  // The body of a kTouch, if the next confirmation should be one.
  std::optional<std::string> TakeTouches();

 private:
  struct OfCache {
    BucketId bucket;
    bool fetches = true;      // the other holders alone may be a majority that holds a key of an earlier term
    bool flushes = false;     // in the open batch
    uint64_t flushed_at = 0;  // the ballot below which all copies are void
    uint64_t written_at = 0;  // the ballot of its last batch
  };

  // The copy that a key is loaded from. Without an item it is a miss.
  struct Source {
    MemberId holder;
    CacheCopy copy = {};
    bool is_written = false;  // in this term
  };

  OfCache& StateOf(BucketId bucket);
  // Null if this node has none.
  const CacheEntry* OwnCopy(const RecordKey& key);
  HeadWrite WriteOfLoad() const;
  void Fill(LoadedKey& key, std::string_view item, int64_t expires_at_ms);
  // `copies` are those of the votes' answers.
  Source Choose(const LoadedKey& key, const Votes& votes, std::span<const CacheCopy* const> copies,
                const CacheDoubts& doubts);
  Task<absl::Status> Install(LoadedKeyPtr key, Source source, bool in_doubt);
  // False if the source has lost its copy meanwhile.
  Task<absl::StatusOr<bool>> LoadPages(LoadedKeyPtr key, Source source);
  Task<absl::StatusOr<CachePatch>> AskForPages(CachePageQuestion question);
  void NoteNewProcesses();

  // A refill writes all pages of a key again, for a holder that lacks some after the batch with this ballot.
  void BeginRefill(const RecordKey& name, uint64_t ballot);
  // `tenure` keeps this object.
  Task<void> Refill(std::shared_ptr<Tenure> tenure, LoadedKeyPtr key);
  // False if there is no more need, or no way.
  Task<bool> RewritePages(LoadedKeyPtr key);

  Tenure& tenure_;
  absl::InlinedVector<OfCache, 1> caches_;
  CacheKeys touches_;
  // The keys whose pages are being loaded, with the other fetches that wait for them.
  std::map<RecordKey, std::vector<Completion<absl::Status>>> loads_;
  // The keys that are being refilled, with the last ballot at which a holder has lacked pages.
  std::map<RecordKey, uint64_t> refills_;
  uint64_t processes_seen_ = 0;
  uint64_t restarted_at_ = 0;  // a holder has lost the copies below this ballot
};

}  // namespace henge
