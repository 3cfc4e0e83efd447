#include "core/model/entries/entry_message.h"

#include <algorithm>
#include <chrono>

namespace henge {

std::string EntryMessage::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  entry.header.Write(&out);
  out.Byte(stores ? 1 : 0);
  out.String(caches);
  out.String(entry.body);
  return bytes;
}

absl::StatusOr<EntryMessage> EntryMessage::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  EntryMessage message;
  message.entry.header = EntryHeader::Read(&in);
  message.stores = in.VarintUpTo(1) == 1;
  message.caches = in.String();
  message.entry.body = in.String();
  if (in.AtEnd() && message.entry.header.batch.empty() == message.entry.body.empty()) return message;
  return absl::InvalidArgumentError("cannot parse the message as an entry");
}

std::string EntryReport::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const EntryHeader& header : slots.headers) header.Write(&out);
  out.Varint(closed.value());
  out.String(recall);
  out.Varint(unbroken_until);
  out.Varint(std::min<uint64_t>(std::chrono::floor<std::chrono::milliseconds>(unbroken_for).count(), UINT32_MAX));
  return bytes;
}

absl::StatusOr<EntryReport> EntryReport::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  EntryReport report;
  for (EntryHeader& header : report.slots.headers) header = EntryHeader::Read(&in);
  report.closed = Era(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  report.recall = in.String();
  report.unbroken_until = in.Varint();
  report.unbroken_for = std::chrono::milliseconds(in.VarintUpTo(UINT32_MAX));
  if (in.AtEnd()) return report;
  return absl::InvalidArgumentError("cannot parse the message as a report on entries");
}

}  // namespace henge
