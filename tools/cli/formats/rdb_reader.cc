// The RDB files of Redis and Valkey: a header, keys between opcodes, an end mark and a checksum.
#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/limits.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "redis/model/rdb/value_reader.h"
#include "tools/cli/formats/part_spool.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {
namespace {

constexpr size_t kRdbHeaderBytes = 9;
// That of Redis.
constexpr size_t kRdbStringBytesMax = size_t{512} << 20;
constexpr int kFirstRdbVersionWithChecksum = 5;

static_assert(static_cast<int>(RdbSection::kField) == kHashFields &&
              static_cast<int>(RdbSection::kItem) == kListItems &&
              static_cast<int>(RdbSection::kPending) == kStreamPending);

// Of "REDIS0011" or "VALKEY080".
std::optional<int> VersionOfRdbHeader(std::string_view header) {
  const size_t letters = header.starts_with("REDIS") ? 5 : 6;
  if (header.size() != kRdbHeaderBytes || (letters == 6 && !header.starts_with("VALKEY"))) return std::nullopt;
  int version = 0;
  const bool has_digits = header.find_first_not_of("0123456789", letters) == std::string_view::npos;
  if (!has_digits || !absl::SimpleAtoi(AbslText(header.substr(letters)), &version)) return std::nullopt;
  return version;
}

// The rows of one key, until it is known to be whole.
class RdbKey {
 public:
  RdbKey(const std::string& key, int64_t now_ms) : key_(key), now_ms_(now_ms) {}

  void Add(RdbSection section, RdbRow row) {
    if (!refusal_.ok()) return;
    if (section == RdbSection::kString) {
      if (row[0].size() > kValueBytesMax) {
        refusal_ = CutString(key_, row[0], keep_);
      } else {
        text_ = std::move(row[0]);
      }
      return;
    }
    if (section == RdbSection::kField && row.size() > 2 && std::stoll(row[2]) <= now_ms_) return;
    if (section == RdbSection::kConsumer) row.resize(2);
    const auto own = static_cast<Section>(section);
    if (!cutter_.has_value()) cutter_.emplace(key_, std::string(kSectionForms[own].type), keep_);
    refusal_ = NormalizeRow(own, &row);
    if (refusal_.ok()) refusal_ = cutter_->Add(own, std::move(row));
  }

  // Why it can't be imported.
  absl::Status End() {
    if (refusal_.ok() && cutter_.has_value()) refusal_ = cutter_->End().status();
    return refusal_;
  }

  // An empty collection gives no record, as Redis leaves it out too.
  absl::Status Pass(int64_t expires_at_ms, const std::function<absl::Status(ImportRecord)>& to) {
    ImportRecord record;
    record.key = key_;
    record.expires_at_ms.emplace_back(expires_at_ms);
    if (text_.has_value()) {
      record.values.push_back(*std::move(text_));
      return to(std::move(record));
    }
    return parts_.Replay([&](CollectionPart part) {
      ImportRecord with_part = record;
      with_part.collection = std::move(part);
      return to(std::move(with_part));
    });
  }

 private:
  const std::string& key_;
  const int64_t now_ms_;
  std::optional<std::string> text_;
  PartSpool parts_;
  const PartSink keep_ = parts_.sink();
  std::optional<PartCutter> cutter_;
  absl::Status refusal_;
};

class RdbFileReader {
 public:
  explicit RdbFileReader(const Reading& reading) : reading_(reading) {}

  absl::Status Run() {
    const std::optional<int> version = VersionOfRdbHeader(in_.Raw(kRdbHeaderBytes));
    HENGE_RETURN_IF_ERROR(reading_.input.status());
    if (!version.has_value()) {
      return absl::FailedPreconditionError(
          "offset 0: this is no RDB file, since it begins with neither REDIS nor VALKEY");
    }
    version_ = *version;
    for (uint8_t first = in_.Byte(); in_.ok() && first != static_cast<uint8_t>(RdbOpcode::kEnd); first = in_.Byte()) {
      if (!ReadOpcode(static_cast<RdbOpcode>(first))) HENGE_RETURN_IF_ERROR(ReadKey(first));
    }
    const uint64_t computed = in_.checksum();
    // A server with rdbchecksum off writes 0.
    const uint64_t stored = version_ < kFirstRdbVersionWithChecksum ? 0 : in_.LittleEndian(8);
    if (stored != 0 && stored != computed) in_.Fail("the checksum is wrong, so some byte before it has changed");
    if (!in_.ok()) return Damage(last_key_.has_value() ? absl::StrCat("after key ", Cited(*last_key_), ", ") : "");
    if (in_.AtEnd()) return reading_.input.status();
    return absl::FailedPreconditionError(
        absl::StrCat("offset ", in_.offset(),
                     ": more follows the end of the dump, as in an append-only file: import one from SAVE"));
  }

 private:
  std::string_view NextBytes() {
    const std::string_view ready = reading_.input.Peek();
    reading_.input.Consume(ready.size());
    return ready;
  }

  absl::Status Damage(const std::string& where) const {
    HENGE_RETURN_IF_ERROR(reading_.input.status());
    return absl::FailedPreconditionError(
        absl::StrCat(where, "offset ", in_.offset(), ": ", in_.error(),
                     ". The file is damaged, or of a later release: copy or save it again"));
  }

  void SkipLengths(uint64_t count) {
    for (; count > 0 && in_.ok(); --count) in_.Length();
  }

  // False if it is the type of a key instead.
  bool ReadOpcode(RdbOpcode opcode) {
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
        reading_.notes.libraries.push_back(in_.String());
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
      case RdbOpcode::kValkeySlotImport:
        if (version_ < kRdbVersionOfValkey9) return false;
        in_.String();
        SkipLengths(2 * std::min<uint64_t>(in_.Length(), kPartitionCount));
        return true;
      default:
        return false;
    }
  }

  absl::Status ReadKey(uint8_t type) {
    const uint64_t offset = in_.offset() - 1;
    const int64_t expires_at_ms = std::exchange(expires_at_ms_, 0);
    const std::string key = in_.String();
    if (!in_.ok()) return absl::OkStatus();
    last_key_ = key;
    const bool wanted = reading_.options.redis_db.value_or(database_) == database_;
    RdbKey value(key, now_ms_);
    absl::Status refusal;
    if (type == static_cast<uint8_t>(RdbType::kModule)) {
      refusal =
          absl::InvalidArgumentError(absl::StrCat("Henge has no type ", SkipRdbModule(in_), ", which is a module's"));
    } else {
      ReadRdbValue(in_, type, version_, [&](RdbSection section, RdbRow row) {
        if (wanted) value.Add(section, std::move(row));
      });
      refusal = value.End();
    }
    if (!in_.ok()) return Damage(absl::StrCat("key ", Cited(key), ", "));
    if (!wanted) return absl::OkStatus();
    if (std::exchange(told_database_, database_) != database_) {
      HENGE_RETURN_IF_ERROR(reading_.sink(++number_, StartOfDatabase(database_)));
    }
    if (!refusal.ok()) {
      return reading_.sink(++number_, absl::InvalidArgumentError(absl::StrCat("key ", Cited(key), ", offset ", offset,
                                                                              ": ", refusal.message())));
    }
    return value.Pass(expires_at_ms,
                      [this](ImportRecord record) { return reading_.sink(++number_, std::move(record)); });
  }

  const Reading& reading_;
  RdbInput in_{[this] { return NextBytes(); }, kRdbStringBytesMax};
  const int64_t now_ms_ = absl::ToUnixMillis(absl::Now());
  int version_ = 0;
  int database_ = 0;
  int told_database_ = -1;
  int64_t expires_at_ms_ = 0;  // of the next key
  uint64_t number_ = 0;
  std::optional<std::string> last_key_;
};

}  // namespace

bool BeginsAsRdb(std::string_view head) {
  // No text has the byte that follows the header.
  return head.size() > kRdbHeaderBytes && VersionOfRdbHeader(head.substr(0, kRdbHeaderBytes)).has_value() &&
         static_cast<uint8_t>(head[kRdbHeaderBytes]) >= static_cast<uint8_t>(RdbOpcode::kAuxiliary);
}

absl::Status ReadRdbRecords(const Reading& reading) { return RdbFileReader(reading).Run(); }

}  // namespace henge::cli
