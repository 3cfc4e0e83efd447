#include "replica/antientropy/recovery_note.h"

#include <optional>
#include <string>
#include <utility>

#include "core/base/byte_codec.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"

namespace henge {
namespace {

constexpr char kNoteName[] = "recovering";
constexpr char kDetailsName[] = "rebuilds";
constexpr uint8_t kNoteVersion = 1;

// The version, then a bit for each partition.
std::string Encode(const std::set<PartitionId>& recovering) {
  std::string bytes(1 + kPartitionCount / 8, '\0');
  bytes[0] = static_cast<char>(kNoteVersion);
  for (PartitionId partition : recovering) {
    char& byte = bytes[1 + partition.value() / 8];
    byte = static_cast<char>(static_cast<uint8_t>(byte) | 1u << partition.value() % 8);
  }
  return bytes;
}

}  // namespace

absl::StatusOr<std::set<PartitionId>> RecoveryNote::Load(StoreEngine& engine) {
  HENGE_ASSIGN_OR_RETURN(std::optional<std::string> bytes, engine.ReadMeta(kNoteName));
  std::set<PartitionId> recovering;
  if (!bytes.has_value()) return recovering;
  if (bytes->size() != 1 + kPartitionCount / 8 || static_cast<uint8_t>((*bytes)[0]) != kNoteVersion) {
    return absl::FailedPreconditionError(
        "the data directory's note of recovering partitions is in a form that this program doesn't know: use a newer "
        "henged");
  }
  for (int p = 0; p < kPartitionCount; ++p) {
    const auto byte = static_cast<uint8_t>((*bytes)[1 + p / 8]);
    if ((byte >> p % 8 & 1) != 0) recovering.insert(PartitionId(static_cast<uint16_t>(p)));
  }
  return recovering;
}

absl::Status RecoveryNote::Store(StoreEngine& engine, const std::set<PartitionId>& recovering) {
  return engine.WriteMeta(kNoteName, Encode(recovering));
}

absl::StatusOr<RecoveryRecord> RecoveryNote::LoadRecord(StoreEngine& engine) {
  HENGE_ASSIGN_OR_RETURN(const std::optional<std::string> details, engine.ReadMeta(kDetailsName));
  RecoveryRecord record;
  if (details.has_value()) {
    HENGE_ASSIGN_OR_RETURN(record, RecoveryRecord::DecodeDetails(*details));
  }
  HENGE_ASSIGN_OR_RETURN(record.recovering, Load(engine));
  // An earlier release may have ended a recovery, without knowing of the details.
  std::erase_if(record.unsourced, [&record](PartitionId partition) {
    return !record.recovering.contains(partition) && !record.unconfirmed.contains(partition);
  });
  return record;
}

RecoveryNote::RecoveryNote(StoreEngine& engine, Executor& control, RecoveryRecord record)
    : engine_(engine), control_(control), record_(std::move(record)), unsure_(record_.recovering) {
  for (const auto& [partition, heard] : record_.unconfirmed) unsure_.insert(partition);
}

RecoveryFigures RecoveryNote::figures() const {
  RecoveryFigures figures;
  figures.unconfirmed = unsure_.size() - record_.recovering.size();
  figures.lost = record_.lost.size();
  return figures;
}

void RecoveryNote::Lost(const std::vector<PartitionId>& partitions, RecoveryCause cause) {
  record_.Lose(partitions, cause);
  unsure_.insert(partitions.begin(), partitions.end());
  Write();
}

void RecoveryNote::Apply(const RecoveryNews& news) {
  record_.Apply(news);
  for (PartitionId partition : news.whole) unsure_.erase(partition);
  Write();
}

void RecoveryNote::AcknowledgeLoss() {
  record_.lost.clear();
  Write();
}

void RecoveryNote::Write() {
  changed_ = true;
  if (writing_) return;
  changed_ = false;
  writing_ = true;
  // First, so that no partition passes for whole after a crash between the two. A failure fails the second one, too.
  if (std::string details = record_.EncodeDetails(); details != details_) {
    details_ = details;
    engine_.CommitMeta(kDetailsName, std::move(details), control_, [](const absl::Status&) {});
  }
  engine_.CommitMeta(kNoteName, Encode(record_.recovering), control_,
                     [this, alive = std::weak_ptr<bool>(alive_)](const absl::Status& status) {
                       if (alive.expired()) return;
                       writing_ = false;
                       if (!status.ok()) return;
                       if (changed_) return Write();
                       for (Closure& written : std::exchange(waiting_, {})) written();
                     });
}

void RecoveryNote::WhenWritten(Closure written) {
  if (!writing_) return written();
  waiting_.push_back(std::move(written));
}

}  // namespace henge
