#include "tools/cli/formats/dumps/rdb_file.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {
namespace {

constexpr size_t kRdbHeaderBytes = 9;
constexpr int kFirstRdbVersionWithChecksum = 5;
// The dump that Redis sends in a diskless sync ends with this many random hex digits. redis-cli can't remove them when
// it writes to a pipe.
constexpr size_t kEndMarkBytes = 40;
// KeyDB writes this version, as Redis 5 and 6 do.
constexpr int kRdbVersionOfKeyDb = 9;
constexpr size_t kWaitingFieldBytesMax = size_t{32} << 20;
constexpr size_t kFieldOverheadBytes = 96;

// Returns the version in a header such as "REDIS0011" or "VALKEY080".
std::optional<int> VersionOfRdbHeader(std::string_view header) {
  const size_t letters = header.starts_with("REDIS") ? 5 : 6;
  if (header.size() != kRdbHeaderBytes || (letters == 6 && !header.starts_with("VALKEY"))) return std::nullopt;
  int version = 0;
  const bool has_digits = header.find_first_not_of("0123456789", letters) == std::string_view::npos;
  if (!has_digits || !absl::SimpleAtoi(AbslText(header.substr(letters)), &version)) return std::nullopt;
  return version;
}

// Returns the size of the prefix that a server sends in reply to SYNC: empty lines while it saves, and then a line with
// the length or the end mark.
size_t SyncPrefixBytes(std::string_view head) {
  const size_t line = head.find_first_not_of('\n');
  if (line == std::string_view::npos || head[line] != '$') return 0;
  const size_t end = head.find('\n', line);
  return end == std::string_view::npos ? 0 : end + 1;
}

}  // namespace

bool BeginsAsRdb(std::string_view head) {
  head.remove_prefix(SyncPrefixBytes(head));
  // In an RDB file, the header is followed by an opcode. Opcodes are bytes that never occur in UTF-8, so a text file
  // can't match.
  return head.size() > kRdbHeaderBytes && VersionOfRdbHeader(head.substr(0, kRdbHeaderBytes)).has_value() &&
         static_cast<uint8_t>(head[kRdbHeaderBytes]) >= static_cast<uint8_t>(RdbOpcode::kAuxiliary);
}

absl::Status RdbFile::Read(DumpedKeySink sink) {
  HENGE_CHECK(version_ == 0);
  in_.Raw(SyncPrefixBytes(input_.Peek(kHeadBytes)));
  in_.RestartChecksum();
  const std::optional<int> version = VersionOfRdbHeader(in_.Raw(kRdbHeaderBytes));
  HENGE_RETURN_IF_ERROR(input_.status());
  if (!version.has_value()) {
    return absl::FailedPreconditionError(
        "offset 0: this is no RDB file, since it begins with neither REDIS nor VALKEY");
  }
  version_ = *version;
  for (uint8_t first = NextOpcode(); in_.ok() && first != static_cast<uint8_t>(RdbOpcode::kEnd); first = NextOpcode()) {
    if (!ReadOpcode(static_cast<RdbOpcode>(first))) HENGE_RETURN_IF_ERROR(ReadKey(first, sink));
  }
  const uint64_t computed = in_.checksum();
  // A server with rdbchecksum off writes 0.
  const uint64_t stored = version_ < kFirstRdbVersionWithChecksum ? 0 : in_.LittleEndian(8);
  if (stored != 0 && stored != computed) in_.Fail("the checksum is wrong, so some byte before it has changed");
  if (!in_.ok()) return Damage(last_key_.has_value() ? absl::StrCat("after key ", Cited(*last_key_), ", ") : "");
  ConsumeWhatWasRead();
  const std::string_view mark = input_.Peek(kEndMarkBytes).substr(0, kEndMarkBytes);
  if (mark.size() == kEndMarkBytes && std::ranges::all_of(mark, absl::ascii_isxdigit)) input_.Consume(kEndMarkBytes);
  return input_.status();
}

std::string_view RdbFile::NextBytes() {
  ConsumeWhatWasRead();
  return input_.Peek();
}

void RdbFile::ConsumeWhatWasRead() { input_.Consume(in_.offset() - std::exchange(consumed_, in_.offset())); }

absl::Status RdbFile::Damage(const std::string& where) const {
  HENGE_RETURN_IF_ERROR(input_.status());
  return absl::FailedPreconditionError(
      absl::StrCat(where, "offset ", in_.offset(), ": ", in_.error(),
                   ". The file is damaged, or of a later release: copy or save it again"));
}

void RdbFile::SkipLengths(uint64_t count) {
  for (; count > 0 && in_.ok(); --count) in_.Length();
}

bool RdbFile::ReadOpcode(RdbOpcode opcode) {
  switch (opcode) {
    case RdbOpcode::kDatabase:
      database_ = static_cast<int>(std::min<uint64_t>(in_.Length(), INT32_MAX));
      return true;
    case RdbOpcode::kExpiryMs:
    case RdbOpcode::kExpirySeconds: {
      const bool in_ms = opcode == RdbOpcode::kExpiryMs;
      const int64_t at = SignedLittleEndianNumber(in_.Raw(in_ms ? 8 : 4));
      expires_at_ms_ = std::clamp<int64_t>(in_ms ? at : at * 1000, 1, kExpiresAtMsMax);
      return true;
    }
    case RdbOpcode::kAuxiliary:
      in_.String();
      in_.String();
      return true;
    case RdbOpcode::kFunction:
      libraries_.push_back(in_.String());
      return true;
    case RdbOpcode::kModuleData:
      SkipRdbModule(in_);
      return true;
    case RdbOpcode::kFrequency:
      in_.Byte();
      return true;
    case RdbOpcode::kIdle:
      SkipLengths(1);
      return true;
    case RdbOpcode::kSizes:
      SkipLengths(2);
      return true;
    case RdbOpcode::kSlotInfo:
      SkipLengths(3);
      return true;
    case RdbOpcode::kKeyMetadata:
      if (version_ < kRdbVersionOfValkey9) {
        SkipRdbKeyMetadata(in_);
      } else {
        in_.String();
        SkipLengths(2 * std::min<uint64_t>(in_.Length(), kPartitionCount));
      }
      return true;
    default:
      return false;
  }
}

absl::Status RdbFile::ReadKey(uint8_t type, DumpedKeySink sink) {
  key_offset_ = in_.offset() - 1;
  const DumpedKey key{database_, in_.String(), std::exchange(expires_at_ms_, 0)};
  if (!in_.ok()) return absl::OkStatus();
  last_key_ = key.name;
  const absl::Status taken = sink(key, [&](RdbRowSink to) { return ReadValue(type, to); });
  return is_value_damaged_ ? Damage(absl::StrCat("key ", Cited(key.name), ", ")) : taken;
}

// In a file that KeyDB may have written, the fields of a hash are held back until the expiry times that follow them are
// read. A hash above kWaitingFieldBytesMax is passed on without waiting.
absl::Status RdbFile::ReadValue(uint8_t type, RdbRowSink to) {
  std::vector<RdbRow> fields;
  size_t field_bytes = 0;
  const auto pass_fields = [&] {
    for (RdbRow& field : std::exchange(fields, {})) to(RdbSection::kField, std::move(field));
  };
  const auto take = [&](RdbSection section, RdbRow row) {
    const bool waits = section == RdbSection::kField && version_ <= kRdbVersionOfKeyDb;
    if (!waits || field_bytes > kWaitingFieldBytesMax) return to(section, std::move(row));
    field_bytes += kFieldOverheadBytes + row[0].size() + row[1].size();
    fields.push_back(std::move(row));
    if (field_bytes > kWaitingFieldBytesMax) pass_fields();
  };
  const std::optional<std::string> lack = SkipForeignRdbValue(in_, type, version_);
  if (!lack.has_value()) ReadRdbValue(in_, type, version_, take);
  is_value_damaged_ = !in_.ok();
  if (is_value_damaged_) return absl::DataLossError(in_.error());
  const std::map<std::string, int64_t> expiries = ReadMemberExpiries();
  if (lack.has_value()) return absl::InvalidArgumentError(*lack);
  if (!expiries.empty() && fields.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "KeyDB lets ", expiries.size(), " of its members expire, and Henge keeps such times only for a hash of up to ",
        kWaitingFieldBytesMax >> 20, " MiB: remove them there with PERSIST key member, or remove those members"));
  }
  for (RdbRow& field : fields) {
    if (const auto found = expiries.find(field[0]); found != expiries.end())
      field.push_back(absl::StrCat(found->second));
  }
  pass_fields();
  return absl::OkStatus();
}

std::map<std::string, int64_t> RdbFile::ReadMemberExpiries() {
  std::map<std::string, int64_t> expiries;
  std::string member;
  while (version_ <= kRdbVersionOfKeyDb && in_.ok()) {
    if (const uint8_t opcode = in_.Byte(); opcode != static_cast<uint8_t>(RdbOpcode::kAuxiliary)) {
      next_opcode_ = opcode;
      break;
    }
    const std::string name = in_.String();
    std::string value = in_.String();
    if (name == "keydb-subexpire-key") {
      member = std::move(value);
    } else if (name == "keydb-subexpire-when") {
      int64_t at_ms = 0;
      if (!absl::SimpleAtoi(value, &at_ms)) in_.Fail("the time at which a member expires is no number");
      expiries[member] = std::clamp<int64_t>(at_ms, 1, kExpiresAtMsMax);
    }
  }
  return expiries;
}

}  // namespace henge::cli
