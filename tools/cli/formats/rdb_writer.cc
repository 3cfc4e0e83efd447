#include "tools/cli/formats/rdb_writer.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "redis/model/rdb/function_payload.h"

namespace henge::cli {

std::string RdbFileWriter::Begin() { return Checked(absl::StrFormat("REDIS%04d", kRdbVersionOfRedis7)); }

std::string RdbFileWriter::Select(int database) {
  std::string bytes(1, static_cast<char>(RdbOpcode::kDatabase));
  AppendRdbLength(static_cast<uint64_t>(database), &bytes);
  return Checked(std::move(bytes));
}

std::string RdbFileWriter::Add(const ScanItem& item) {
  if (item.values.empty() && item.fields.empty()) return "";
  if (!item.values.empty()) value().Add(RdbSection::kString, {item.values.front()});
  for (const auto& [name, text] : item.fields) value().Add(RdbSection::kField, {name, text});
  return EndKey(item);
}

std::string RdbFileWriter::Add(const ScanItem& item, const CollectionPart& part) {
  for (const MemberRow& piece : part.sections[kStringPieces]) {
    text_.resize(std::stoull(piece[0]));
    text_ += piece[1];
  }
  if (part.type == "string" && !part.more) value().Add(RdbSection::kString, {std::exchange(text_, {})});
  for (size_t section = 0; section < kStringPieces; ++section) {
    for (const MemberRow& row : part.sections[section]) value().Add(static_cast<RdbSection>(section), row);
  }
  return part.more ? "" : EndKey(item);
}

std::string RdbFileWriter::AddLibrary(std::string_view text) {
  std::string bytes;
  AppendRdbLibrary(text, &bytes);
  return Checked(std::move(bytes));
}

std::string RdbFileWriter::End() {
  std::string bytes = Checked(std::string(1, static_cast<char>(RdbOpcode::kEnd)));
  AppendLittleEndian(checksum_, 8, &bytes);
  return bytes;
}

std::string RdbFileWriter::EndKey(const ScanItem& item) {
  std::string bytes;
  if (const Expiry expiry = item.expires_at(); expiry.has_value()) {
    bytes += static_cast<char>(RdbOpcode::kExpiryMs);
    AppendLittleEndian(static_cast<uint64_t>(expiry->time_since_epoch() / std::chrono::milliseconds(1)), 8, &bytes);
  }
  bytes += static_cast<char>(value().type());
  AppendRdbString(item.key, &bytes);
  bytes += value().TakeValue();
  value_.reset();
  return Checked(std::move(bytes));
}

std::string RdbFileWriter::Checked(std::string bytes) {
  checksum_ = RdbChecksum(checksum_, bytes);
  return bytes;
}

RdbValueWriter& RdbFileWriter::value() {
  return value_.has_value() ? *value_ : value_.emplace(absl::ToUnixMillis(absl::Now()));
}

}  // namespace henge::cli
