// The journal and the marks on disk: metadata notes of the store (docs/internals/FORMAT.md, "Sites").
//
// Pure. A *row* has the entries of one commit, and is written with it. Each shard's *ledger* has its marks, and says
// which causes of marks it has heeded. So a start finds the ones that a crash has left out.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/model/ring/cluster_state.h"
#include "sites/model/fields.h"
#include "sites/model/marks.h"

namespace henge {

// Begins the names of all.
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
    std::string segments = {};  // PackSegments
    static auto Fields(auto& m) { return std::tie(m.site, m.kind, m.partition, m.segments); }
  };
  uint32_t shards = 0;                  // of the process that has written it
  std::vector<PartitionId> owned = {};  // the journal has all changes of these
  std::vector<uint64_t> causes = {};    // MarkCause::id, ascending
  int64_t checked_at_ms = 0;            // when the last check began
  std::vector<Mark> marks = {};
  static auto Fields(auto& m) { return std::tie(m.shards, m.owned, m.causes, m.checked_at_ms, m.marks); }
};

// A row is named by the number of its last entry.
std::string RowName(uint32_t shard, uint64_t number);
std::string LedgerName(uint32_t shard);

// Empty for all segments.
std::string PackSegments(const MarkedSegments& segments);
MarkedSegments UnpackSegments(std::string_view packed);

// What a shard begins with.
struct StoredJournal {
  JournalRow row;
  JournalLedger ledger;
};

// Divides the notes of the last process among `shards` shards. If one of them is missing or damaged, no cause counts as
// heeded. Then all is marked.
std::vector<StoredJournal> DivideJournal(const std::vector<std::pair<std::string, std::string>>& notes,
                                         uint32_t shards);

// A fact of the cluster state for which each owner marks all its records once (S13, S21, S39, S40).
struct MarkCause {
  uint64_t id = 0;
  SiteId site;  // that may lack records; 0: each one
  MarkKind kind = MarkKind::kOwn;
  ShareId share = {};  // not 0: only of this bucket
};

// Ascending by id.
std::vector<MarkCause> MarkCausesOf(const SiteState& sites);

}  // namespace henge
