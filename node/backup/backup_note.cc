#include "node/backup/backup_note.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/byte_codec.h"

namespace henge {
namespace {

constexpr char kBackupsNote[] = "backups";
constexpr uint8_t kBackupsNoteVersion = 1;
constexpr size_t kBackupsNotedMax = 8;

}  // namespace

void BackupNote::Load() {
  const absl::StatusOr<std::optional<std::string>> bytes = store_.ReadMeta(kBackupsNote);
  if (!bytes.ok() || !bytes->has_value()) return;
  ByteReader in(**bytes);
  if (in.Byte() != kBackupsNoteVersion) return;
  std::vector<Entry> entries(in.VarintUpTo(kBackupsNotedMax));
  for (Entry& entry : entries) entry = {std::string(in.String()), in.Fixed64(), in.Varint()};
  if (in.AtEnd()) entries_ = std::move(entries);
  Show();
}

void BackupNote::Finished(std::string name, uint64_t number, int64_t begun_ms) {
  if (entries_.size() == kBackupsNotedMax) entries_.erase(entries_.begin());
  entries_.push_back({std::move(name), number, static_cast<uint64_t>(std::max<int64_t>(begun_ms, 0)) / 1000});
  Save();
}

void BackupNote::Deleted(const std::string& name, uint64_t number) {
  const auto meant = [&](const Entry& entry) { return entry.name == name && (number == 0 || entry.number == number); };
  if (std::erase_if(entries_, meant) > 0) Save();
}

void BackupNote::Show() { figures_.last = entries_.empty() ? 0 : entries_.back().begun_s; }

void BackupNote::Save() {
  Show();
  std::string bytes;
  ByteWriter out(&bytes);
  out.Byte(kBackupsNoteVersion);
  out.Varint(entries_.size());
  for (const Entry& entry : entries_) {
    out.String(entry.name);
    out.Fixed64(entry.number);
    out.Varint(entry.begun_s);
  }
  // A write that fails stops the node, which says why (P36).
  store_.CommitMeta(kBackupsNote, std::move(bytes), control_, [](const absl::Status&) {});
}

}  // namespace henge
