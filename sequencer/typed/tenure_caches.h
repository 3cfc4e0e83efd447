// The part of a partition's sequencer that serves caches (docs/internals/design/0080-caches.md). It decides which
// replica's copy of a key is current enough to be a cache hit (T25), and turns changed keys into a batch. It transfers
// large collections in steps, so that no message gets too large and the loop isn't blocked (T64).
//
// Owned by a Tenure that a majority has elected. Runs on the sequencer's loop.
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

// What the replicas know of earlier sequencers' batches that may not have reached a majority. A key of such a batch is
// deleted from the cache, unless some replica's copy includes that batch's change (T8).
struct CacheDoubts {
  // For each key of such a batch, the lowest ballot (version) that a copy must have to include the change.
  std::map<RecordKey, uint64_t> ballots = {};
  // The replicas that reported no ballots, as they do below kLevelOfCacheGaps. A key is kept only if each of these
  // replicas has a copy of it.
  std::vector<MemberId> witnesses = {};

  bool empty() const { return ballots.empty() && witnesses.empty(); }
};

class TenureCaches {
 public:
  explicit TenureCaches(Tenure& tenure) : tenure_(tenure) {}

  bool knows_pages() const;

  // Loads the key from this node's cache and makes it ready, unless the key is large or the other replicas must be
  // asked. If `doubts_miss` is true, they are asked even for a key that was already found absent, because a replica
  // that was unreachable may be back with its copy.
  void Open(const LoadedKeyPtr& key, bool doubts_miss = false);
  // Loads at most kLoadKeysMax keys that Open() couldn't make ready. The caller must keep the Tenure alive.
  Task<absl::Status> Fetch(std::vector<LoadedKeyPtr> keys, CacheDoubts doubts);

  // How a successful run of a job has used a key. Pass it to Close() after the run.
  struct Usage {
    bool read = false;
    bool written = false;
    bool by_mutation = false;
    bool resent = false;  // True if the key must be resent because an owner lacks it.
  };
  void Close(const LoadedKeyPtr& key, Usage usage);
  // Deletes all keys of a cache in this partition, with the open batch (T27). Returns the `flushed_at` of the keys that
  // are written after it.
  uint64_t Flush(BucketId bucket);
  // Returns a ballot (the term and a sequence number, which together version a cached copy) above all earlier ones of
  // the partition.
  uint64_t NextBallot();
  // Returns a CAS value that no item of this cache has had, even before the cache's keys were moved to this partition.
  uint64_t NextCas(const Bucket& cache);

  // Returns the cache changes of the open batch. `keys` are the batch's keys. Those that belong to no cache are
  // ignored.
  CacheBatch TakeBatch(std::span<const LoadedKeyPtr> keys);
  // Returns the callback for RoundOptions::lacks_pages, which resends a collection to replicas that lack some of its
  // pages. Returns null if the batch changes no single pages.
  absl::AnyInvocable<void(std::string_view)> RefillerFor(const CacheBatch& batch);
  // Returns the body of a kTouch request, which tells the replicas which keys were read, if one is due. It is then sent
  // in place of the next confirmation of the term. Returns nullopt otherwise.
  std::optional<std::string> TakeTouches();

 private:
  struct OfCache {
    BucketId bucket;
    // True while a miss in this node's cache must ask the other replicas. An earlier sequencer may have written the key
    // to a majority that excludes this node.
    bool fetches = true;
    bool flushes = false;     // True if the open batch flushes the cache.
    uint64_t flushed_at = 0;  // The ballot of the cache's last flush. All copies with a lower ballot count as deleted.
    uint64_t written_at = 0;  // The ballot of the cache's last batch.
  };

  // The copy from which a key is loaded. A source without an item is a miss.
  struct Source {
    MemberId holder;
    CacheCopy copy = {};
    bool is_written = false;  // True if the copy was written in this term.
  };

  OfCache& StateOf(BucketId bucket);
  // Returns this node's copy of the key, or null if it has none.
  const CacheEntry* OwnCopy(const RecordKey& key);
  HeadWrite WriteOfLoad() const;
  void Fill(LoadedKey& key, std::string_view item, int64_t expires_at_ms);
  // Chooses the copy from which to load `key`. `copies` is parallel to `votes.answers`.
  Source Choose(const LoadedKey& key, const Votes& votes, std::span<const CacheCopy* const> copies,
                const CacheDoubts& doubts);
  Task<absl::Status> Install(LoadedKeyPtr key, Source source, bool in_doubt);
  // Loads the key's pages from `source`. Returns false if the source has lost its copy meanwhile.
  Task<absl::StatusOr<bool>> LoadPages(LoadedKeyPtr key, Source source);
  Task<absl::StatusOr<CachePatch>> AskForPages(CachePageQuestion question);
  void NoteNewProcesses();

  // Starts to resend all pages of the key `name` (a refill). `ballot` identifies the batch to which a replica has
  // answered that it lacks some of the pages.
  void BeginRefill(const RecordKey& name, uint64_t ballot);
  // Resends the key's pages until no replica lacks any. `tenure` keeps this object alive.
  Task<void> Refill(std::shared_ptr<Tenure> tenure, LoadedKeyPtr key);
  // Rewrites all pages of the key in steps. Returns false if that has become unnecessary or impossible.
  Task<bool> RewritePages(LoadedKeyPtr key);

  Tenure& tenure_;
  absl::InlinedVector<OfCache, 1> caches_;
  CacheKeys touches_;
  // The keys whose pages are being loaded, with the other fetches that wait for them.
  std::map<RecordKey, std::vector<Completion<absl::Status>>> loads_;
  // The keys whose pages are being resent, each with the ballot of the last batch at which a replica lacked pages.
  std::map<RecordKey, uint64_t> refills_;
  uint64_t processes_seen_ = 0;
  // The ballot at which a replica was last found restarted. That replica has lost all cached copies with lower ballots.
  uint64_t restarted_at_ = 0;
};

}  // namespace henge
