#include "sequencer/entries/holder/entry_message.h"

#include <algorithm>
#include <chrono>

namespace henge {
namespace {

constexpr size_t kEntryHeaderBytesMax = 96;
constexpr size_t kOverwriteBytesUsual = 16;
// Bounds the records of a BatchBase, so that a message of one-byte records can't claim much more memory than its size.
constexpr size_t kBaseRecordsMax = size_t{1} << 20;

enum class OverwriteForm : uint8_t { kUnknown = 0, kKept = 1, kReaped = 2 };

void WriteBatchBase(const BatchBase& base, ByteWriter* out) {
  out->Fixed64(base.root);
  out->Varint(base.records.size());
  for (const std::optional<Overwrite>& record : base.records) {
    if (!record.has_value()) {
      out->Byte(static_cast<uint8_t>(OverwriteForm::kUnknown));
      continue;
    }
    const std::optional<int64_t>& reap_at_ms = record->after.reap_at_ms;
    out->Byte(static_cast<uint8_t>(reap_at_ms.has_value() ? OverwriteForm::kReaped : OverwriteForm::kKept));
    out->Fixed64(record->before.hash);
    out->Varint(record->before.kind.code());
    out->Varint(record->before.bytes);
    out->Varint(record->after.kind.code());
    if (reap_at_ms.has_value()) out->Varint(static_cast<uint64_t>(std::max<int64_t>(*reap_at_ms, 0)));
  }
}

// Reads a BatchBase. If it has too many records it is dropped, which is safe: the replica then reads each stored record
// before it merges the batch.
BatchBase ReadBatchBase(ByteReader* in) {
  BatchBase base{.root = in->Fixed64()};
  const size_t count = in->Count(1);
  if (count > kBaseRecordsMax) {
    in->Raw(in->remaining());
    return base;
  }
  base.records.resize(count);
  for (std::optional<Overwrite>& record : base.records) {
    const auto form = static_cast<OverwriteForm>(in->VarintUpTo(static_cast<uint64_t>(OverwriteForm::kReaped)));
    if (form == OverwriteForm::kUnknown) continue;
    Overwrite& known = record.emplace();
    known.before = {in->Fixed64(), KeyKind::FromCode(in->Varint()), static_cast<uint32_t>(in->VarintUpTo(UINT32_MAX))};
    known.after.kind = KeyKind::FromCode(in->Varint());
    if (form == OverwriteForm::kReaped) known.after.reap_at_ms = static_cast<int64_t>(in->VarintUpTo(INT64_MAX));
  }
  return base;
}

}  // namespace

std::string EntryMessage::Encode() const {
  const size_t overwrites = previous_base.has_value() ? previous_base->records.size() : 0;
  std::string bytes;
  bytes.reserve(kEntryHeaderBytesMax + caches.size() + entry.body.size() + overwrites * kOverwriteBytesUsual);
  ByteWriter out(&bytes);
  entry.header.Write(&out);
  out.Byte(stores ? 1 : 0);
  out.String(caches);
  out.String(entry.body);
  if (previous_base.has_value()) WriteBatchBase(*previous_base, &out);
  return bytes;
}

absl::StatusOr<EntryMessage> EntryMessage::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  EntryMessage message;
  message.entry.header = EntryHeader::Read(&in);
  message.stores = in.VarintUpTo(1) == 1;
  message.caches = in.String();
  message.entry.body = in.String();
  if (in.remaining() > 0) message.previous_base = ReadBatchBase(&in);
  if (in.AtEnd() && message.entry.header.batch.empty() == message.entry.body.empty()) return message;
  return absl::InvalidArgumentError("cannot parse the message as an entry");
}

std::string EntryReport::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const EntryHeader& header : window.headers) header.Write(&out);
  out.Varint(closed.value());
  out.String(recall);
  out.Varint(unbroken_until);
  out.Varint(std::min<uint64_t>(std::chrono::floor<std::chrono::milliseconds>(unbroken_for).count(), UINT32_MAX));
  return bytes;
}

absl::StatusOr<EntryReport> EntryReport::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  EntryReport report;
  for (EntryHeader& header : report.window.headers) header = EntryHeader::Read(&in);
  report.closed = Era(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  report.recall = in.String();
  report.unbroken_until = in.Varint();
  report.unbroken_for = std::chrono::milliseconds(in.VarintUpTo(UINT32_MAX));
  if (in.AtEnd()) return report;
  return absl::InvalidArgumentError("cannot parse the message as a report on entries");
}

}  // namespace henge
