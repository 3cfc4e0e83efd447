// The stored form of the journal and the marks: metadata notes of the store (docs/internals/FORMAT.md, "Sites").
//
// The functions are pure. A *row* holds the entries of one commit, and is written with that commit. Each shard's
// *ledger* holds its marks, and lists the causes of marks that the shard has handled. After a crash, a start can
// therefore find the causes whose marks were not stored.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "sites/model/fields.h"
#include "sites/model/marks.h"

namespace henge {

// The common prefix of the names of all rows and ledgers.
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
  std::vector<uint64_t> causes = {};    // The MarkCause::id of each handled cause, ascending.
  int64_t checked_at_ms = 0;            // When the last check of all records began.
  std::vector<Mark> marks = {};
  static auto Fields(auto& m) { return std::tie(m.shards, m.owned, m.causes, m.checked_at_ms, m.marks); }
};

// Returns the note name of a row. `number` is that of the row's last entry.
std::string RowName(uint32_t shard, uint64_t number);
std::string LedgerName(uint32_t shard);

// Encodes `segments` as a bitmap, or as an empty string if all segments are marked.
std::string PackSegments(const MarkedSegments& segments);
MarkedSegments UnpackSegments(std::string_view packed);

// The journal entries and the ledger with which a shard starts.
struct StoredJournal {
  JournalRow row;
  JournalLedger ledger;
};

// Divides the notes of the previous process among `shards` shards. If a note is missing or damaged, no cause counts as
// handled, so the shards mark everything again.
std::vector<StoredJournal> DivideJournal(const std::vector<std::pair<std::string, std::string>>& notes,
                                         uint32_t shards);

// A fact in the cluster state that makes each owner mark all its records once: for example a new site, a loss, a forced
// move or a cold start (S13, S21, S39, S40).
struct MarkCause {
  uint64_t id = 0;
  SiteId site;  // The site that may lack records, or 0 for every site.
  MarkKind kind = MarkKind::kOwn;
  ShareId share = {};  // If nonzero, only this bucket's records are marked.
};

// Returns all causes that `sites` implies, sorted by id.
std::vector<MarkCause> MarkCausesOf(const SiteState& sites);

}  // namespace henge
