#include "storage/model/backup_manifest.h"

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/hash.h"
#include "core/base/status_macros.h"
#include "core/base/text.h"
#include "core/model/ring/bucket.h"

namespace henge {
namespace {

constexpr uint8_t kManifestVersion = 1;
constexpr uint8_t kPagedManifestVersion = 2;
constexpr uint8_t kCutManifestVersion = 3;
// The sequence number follows, and then a manifest of an earlier version.
constexpr uint8_t kOrderedManifestVersion = 4;
constexpr uint64_t kManifestSeed = 0x6261636b75706d00;
constexpr size_t kManifestChecksumBytes = 8;

template <class Value, class Write>
void WriteRuns(const std::vector<Value>& values, ByteWriter* out, Write write) {
  for (size_t begin = 0; begin < values.size();) {
    size_t end = begin + 1;
    while (end < values.size() && values[end] == values[begin]) ++end;
    out->Varint(end - begin);
    write(values[begin]);
    begin = end;
  }
}

template <class Value, class Read>
std::vector<Value> ReadRuns(ByteReader* in, Read read) {
  std::vector<Value> values;
  while (in->ok() && values.size() < kPartitionCount) {
    const uint64_t length = in->VarintUpTo(kPartitionCount - values.size());
    const Value value = read();
    if (length == 0) in->Fail();
    values.insert(values.end(), in->ok() ? length : 0, value);
  }
  return values;
}

// A file of a part is "data/NAME" or "hints/NAME". Anything else could lead out of the backup's folder.
bool IsPath(std::string_view path) {
  for (const std::string_view folder : {"data/", "hints/"}) {
    if (!path.starts_with(folder)) continue;
    const std::string_view name = path.substr(folder.size());
    return !name.empty() && name != "." && name != ".." && name.find('/') == std::string_view::npos &&
           name.find('\0') == std::string_view::npos;
  }
  return false;
}

absl::Status Damaged(std::string_view what) {
  return absl::DataLossError(absl::StrCat("the manifest is damaged: ", AbslText(what)));
}

}  // namespace

absl::Status CheckBackupName(std::string_view name) {
  if (CheckBucketName(name).ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("\"", AbslText(name), "\" can't name a backup: use up to ", kBucketNameBytesMax,
                   " letters, digits, '-', '_' and '.', and begin with a letter or a digit"));
}

uint64_t BackupManifest::BytesOfAll() const {
  uint64_t bytes = 0;
  for (const BackupFile& file : files) bytes += file.bytes;
  return bytes;
}

uint64_t BackupManifest::BytesHere() const {
  uint64_t bytes = 0;
  for (const BackupFile& file : files) bytes += file.in.empty() ? file.bytes : 0;
  return bytes;
}

std::string BackupManifest::Encode() const {
  std::string bytes;
  ByteWriter out(&bytes);
  if (sequence != 0) {
    out.Byte(kOrderedManifestVersion);
    out.Varint(sequence);
  }
  const uint8_t without_spans = has_pages ? kPagedManifestVersion : kManifestVersion;
  out.Byte(spans.empty() ? without_spans : kCutManifestVersion);
  out.String(name);
  out.Fixed64(number);
  out.Varint(member.value());
  out.Fixed64(store.value());
  out.Fixed64(static_cast<uint64_t>(begun_ms));
  out.Fixed64(static_cast<uint64_t>(ended_ms));
  out.String(state.Encode());
  WriteRuns(eras, &out, [&out](Era era) { out.Varint(era.value()); });
  WriteRuns(behind, &out, [&out](bool is) { out.Byte(is ? 1 : 0); });
  WriteRuns(spans, &out, [&out](const BatchSpan& span) {
    out.Varint(span.needs);
    out.Varint(span.has);
  });
  WriteFields(&out, files);
  out.Fixed64(Hash64(bytes, kManifestSeed));
  return bytes;
}

absl::StatusOr<BackupManifest> BackupManifest::Decode(std::string_view bytes) {
  if (bytes.size() <= kManifestChecksumBytes) return Damaged("it is truncated");
  const std::string_view body = bytes.substr(0, bytes.size() - kManifestChecksumBytes);
  if (ByteReader(bytes.substr(body.size())).Fixed64() != Hash64(body, kManifestSeed)) {
    return Damaged("its checksum is wrong");
  }
  ByteReader in(body);
  BackupManifest out;
  int version = in.Byte();
  if (version == kOrderedManifestVersion) {
    out.sequence = in.Varint();
    version = in.Byte();
    if (out.sequence == 0 || version < kManifestVersion || version > kCutManifestVersion)
      return Damaged("its fields don't fit together");
  }
  if (version < kManifestVersion || version > kCutManifestVersion) {
    return absl::FailedPreconditionError(absl::StrCat("the backup has format ", version,
                                                      ", this program knows formats up to ", kOrderedManifestVersion,
                                                      ": use the henged version that wrote it"));
  }
  out.has_pages = version >= kPagedManifestVersion;
  out.name = std::string(in.String());
  out.number = in.Fixed64();
  out.member = MemberId(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX)));
  out.store = StoreId(in.Fixed64());
  out.begun_ms = static_cast<int64_t>(in.Fixed64());
  out.ended_ms = static_cast<int64_t>(in.Fixed64());
  HENGE_ASSIGN_OR_RETURN(out.state, ClusterState::Decode(in.String()));
  out.eras = ReadRuns<Era>(&in, [&in] { return Era(static_cast<uint32_t>(in.VarintUpTo(UINT32_MAX))); });
  out.behind = ReadRuns<bool>(&in, [&in] { return in.Byte() != 0; });
  if (version == kCutManifestVersion) {
    out.spans = ReadRuns<BatchSpan>(&in, [&in] { return BatchSpan{in.Varint(), in.VarintUpTo(INT64_MAX)}; });
  }
  ReadFields(&in, out.files);
  for (const BackupFile& file : out.files) {
    if (!IsPath(file.path) || (!file.in.empty() && !CheckBackupName(file.in).ok())) in.Fail();
  }
  if (!in.AtEnd() || !CheckBackupName(out.name).ok()) return Damaged("its fields don't fit together");
  return out;
}

}  // namespace henge
