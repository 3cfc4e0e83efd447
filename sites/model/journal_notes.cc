#include "sites/model/journal_notes.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "core/base/hash.h"
#include "core/model/ring/slot.h"

namespace henge {
namespace {

constexpr char kLedgerNotes[] = "journal-ledger-";

uint64_t CauseId(const char* what, uint64_t id, uint64_t count = 0) {
  return Hash64(absl::StrCat(what, " ", count), id);
}

// Keeps one entry for each record: the entry with the largest size.
void KeepLargest(std::vector<JournalRow::Entry>* entries) {
  const auto name = [](const JournalRow::Entry& entry) { return std::tie(entry.bucket, entry.key); };
  std::ranges::sort(*entries, std::greater(),
                    [](const JournalRow::Entry& entry) { return JournalRow::Entry::Fields(entry); });
  const auto twins = std::ranges::unique(*entries, {}, name);
  entries->erase(twins.begin(), twins.end());
}

void DivideLedger(JournalLedger ledger, std::vector<StoredJournal>* shards) {
  const auto of = [shards](PartitionId p) -> JournalLedger& { return (*shards)[p.value() % shards->size()].ledger; };
  for (const PartitionId partition : ledger.owned) of(partition).owned.push_back(partition);
  for (JournalLedger::Mark& mark : ledger.marks) of(mark.partition).marks.push_back(std::move(mark));
  for (StoredJournal& shard : *shards) shard.ledger.checked_at_ms = ledger.checked_at_ms;
}

}  // namespace

std::string RowName(uint32_t shard, uint64_t number) {
  return absl::StrCat(kJournalNotes, "row-", shard, "-", absl::Hex(number, absl::kZeroPad16));
}

std::string LedgerName(uint32_t shard) { return absl::StrCat(kLedgerNotes, shard); }

std::string PackSegments(const MarkedSegments& segments) {
  if (segments.all()) return {};
  std::string packed(kTreeLeaves / 8, '\0');
  for (size_t i = 0; i < segments.size(); ++i) {
    if (segments[i]) packed[i / 8] = static_cast<char>(packed[i / 8] | 1 << i % 8);
  }
  return packed;
}

MarkedSegments UnpackSegments(std::string_view packed) {
  MarkedSegments segments;
  if (packed.size() != kTreeLeaves / 8) return segments.set();
  for (size_t i = 0; i < segments.size(); ++i) segments[i] = (packed[i / 8] >> i % 8 & 1) != 0;
  return segments;
}

std::vector<StoredJournal> DivideJournal(const std::vector<std::pair<std::string, std::string>>& notes,
                                         uint32_t shards) {
  std::vector<StoredJournal> divided(shards);
  std::vector<uint64_t> heeded;  // The MarkCause ids that every shard has already handled.
  uint32_t ledgers = 0;
  uint32_t expected = 0;
  bool damaged = false;
  for (const auto& [name, bytes] : notes) {
    if (!name.starts_with(kLedgerNotes)) {
      std::optional<JournalRow> row = DecodeFields<JournalRow>(bytes);
      damaged = damaged || !row.has_value();
      if (!row.has_value()) continue;
      for (JournalRow::Entry& entry : row->entries) {
        divided[PartitionOf(entry.key).value() % shards].row.entries.push_back(std::move(entry));
      }
      continue;
    }
    std::optional<JournalLedger> ledger = DecodeFields<JournalLedger>(bytes);
    if (!ledger.has_value()) continue;
    if (++ledgers == 1) heeded = ledger->causes;
    std::erase_if(heeded, [&](uint64_t id) { return !std::ranges::binary_search(ledger->causes, id); });
    expected = std::max(expected, ledger->shards);
    DivideLedger(*std::move(ledger), &divided);
  }
  for (StoredJournal& shard : divided) {
    KeepLargest(&shard.row.entries);
    shard.ledger.shards = shards;
    if (!damaged && ledgers == expected) shard.ledger.causes = heeded;
  }
  return divided;
}

std::vector<MarkCause> MarkCausesOf(const SiteState& sites) {
  std::vector<MarkCause> causes;
  for (const Site& site : sites.map.sites) {
    if (site.id == sites.self) continue;
    if (site.is_linked()) causes.push_back({CauseId("site", site.id.value()), site.id, MarkKind::kOwn});
    if (site.is_removed()) causes.push_back({CauseId("removal", site.id.value()), SiteId(), MarkKind::kRelay});
    if (site.losses > 0) causes.push_back({CauseId("loss", site.id.value(), site.losses), SiteId(), MarkKind::kRelay});
    if (site.cold_start_ms > 0)
      causes.push_back({CauseId("start", site.id.value(), site.cold_start_ms), site.id, MarkKind::kOwn});
  }
  for (const Share& share : sites.map.shares) {
    // After the role of a bucket's home site was moved by force, the last writes of the former home may have reached
    // only some of the other sites. So every site compares the whole bucket with the others (S39).
    if (!share.dropped && share.forced_moves() > 0 && sites.map.sites.size() > 2) {
      causes.push_back({CauseId("force", share.id.value(), share.forced_moves()), SiteId(), MarkKind::kOwn, share.id});
    }
    if (share.dropped || !share.had_data || share.origin != sites.self) continue;
    causes.push_back({CauseId("share", share.id.value()), SiteId(), MarkKind::kOwn, share.id});
  }
  std::ranges::sort(causes, {}, &MarkCause::id);
  return causes;
}

}  // namespace henge
