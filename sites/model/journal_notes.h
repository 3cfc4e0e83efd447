// The stored form of what other sites have yet to get: the journal of changed keys, and the *marks*, which name whole
// segments that a site may lack. Both are metadata entries (notes) of the store (docs/internals/FORMAT.md, "Sites").
//
// A *row* holds the journal entries of one commit, and is written with that commit. Each shard's *ledger* holds its
// marks, and lists the events (MarkCause) for which the shard has already made marks. After a crash, the next start can
// therefore find the events whose marks were not stored.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "sites/model/fields.h"
#include "sites/model/marks.h"

namespace henge {

// The common name prefix of the metadata entries that store a JournalRow or a JournalLedger.
inline constexpr char kJournalNotes[] = "journal-";

struct JournalRow {
  struct Entry {
    BucketId bucket;
    std::string key;
    uint32_t bytes = 0;
    static auto Fields(auto& m) { return std::tie(m.bucket, m.key, m.bytes); }
  };
  std::vector<Entry> entries;
  static auto Fields(auto& m) { return std::tie(m.entries); }
};

struct JournalLedger {
  struct Mark {
    SiteId site;
    MarkKind kind = MarkKind::kOwn;
    PartitionId partition;
    std::string segments = {};  // Encoded by PackSegments().
    static auto Fields(auto& m) { return std::tie(m.site, m.kind, m.partition, m.segments); }
  };
  uint32_t shards = 0;                  // The number of shards of the process that wrote the ledger.
  std::vector<PartitionId> owned = {};  // The partitions of which the journal has all changes.
  // The ids, ascending, of the events (MarkCause) for which the shard has already scheduled a comparison with other
  // sites.
  std::vector<uint64_t> causes = {};
  int64_t checked_at_ms = 0;  // When the last comparison of all records with the other sites began.
  std::vector<Mark> marks = {};
  static auto Fields(auto& m) { return std::tie(m.shards, m.owned, m.causes, m.checked_at_ms, m.marks); }
};

// Returns the name of the metadata entry that stores a JournalRow. `number` is the number of the row's last journal
// entry.
std::string RowName(uint32_t shard, uint64_t number);
std::string LedgerName(uint32_t shard);

// Encodes the set `segments` as a bitmap, or as an empty string if it has all segments of a partition.
std::string PackSegments(const MarkedSegments& segments);
MarkedSegments UnpackSegments(std::string_view packed);

// The stored state with which a shard starts: the changed keys, and the whole segments of partitions, that other sites
// may still lack.
struct StoredJournal {
  JournalRow row;
  JournalLedger ledger;
};

// Divides the journal that the previous process has stored in `notes` among `shards` shards. If a note is missing or
// damaged, no MarkCause counts as handled, so the shards compare all their records with the other sites again.
std::vector<StoredJournal> DivideJournal(const std::vector<std::pair<std::string, std::string>>& notes,
                                         uint32_t shards);

// An event, recorded in the cluster state, after which another site may lack any record. Each owner then marks all its
// records once, to be compared with that site. Examples are a new site, a site's loss of records, a forced move of a
// bucket's home, and a restart of a whole site (S13, S21, S39, S40).
struct MarkCause {
  uint64_t id = 0;
  SiteId site;  // The site that may lack records, or 0 for every site.
  MarkKind kind = MarkKind::kOwn;
  ShareId share = {};  // If nonzero, only this bucket's records are marked.
};

// Returns all events in `sites` that require records to be compared with another site, sorted by id.
std::vector<MarkCause> MarkCausesOf(const SiteState& sites);

}  // namespace henge
