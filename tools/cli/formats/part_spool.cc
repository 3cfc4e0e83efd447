#include "tools/cli/formats/part_spool.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/byte_codec.h"
#include "core/base/status_macros.h"

namespace henge::cli {
namespace {

constexpr size_t kSpoolHeldPartsMax = 16;

// Creates an unnamed temporary file. Returns null if that fails, as in a read-only container.
std::FILE* OpenSpoolFile() {
  std::error_code error;
  std::string path = std::filesystem::temp_directory_path(error) / "henge-key-XXXXXX";
  const int fd = error ? -1 : mkstemp(path.data());
  if (fd < 0) return nullptr;
  unlink(path.c_str());
  std::FILE* file = fdopen(fd, "w+");
  if (file == nullptr) close(fd);
  return file;
}

absl::Status SpoolFailure(int error) {
  return absl::FailedPreconditionError(absl::StrCat("its temporary file has failed (",
                                                    std::generic_category().message(error),
                                                    "): set TMPDIR to a disk with room for the key"));
}

std::string EncodeSpooledRows(const CollectionPart& part) {
  std::string bytes;
  ByteWriter out(&bytes);
  for (const std::vector<MemberRow>& rows : part.sections) {
    out.Varint(rows.size());
    for (const MemberRow& row : rows) {
      out.Varint(row.size());
      for (const std::string& word : row) out.String(word);
    }
  }
  return bytes;
}

bool DecodeSpooledRows(std::string_view bytes, CollectionPart* part) {
  ByteReader in(bytes);
  for (std::vector<MemberRow>& rows : part->sections) {
    rows.resize(in.Count(1));
    for (MemberRow& row : rows) {
      row.resize(in.Count(1));
      for (std::string& word : row) word = in.String();
    }
  }
  return in.AtEnd();
}

}  // namespace

PartSink PartSpool::sink() {
  return [this](CollectionPart part) { return Add(std::move(part)); };
}

absl::Status PartSpool::Add(CollectionPart part) {
  HENGE_RETURN_IF_ERROR(CheckPartSizes(part));
  if (file_ == nullptr && held_.size() == kSpoolHeldPartsMax) file_.reset(OpenSpoolFile());
  if (file_ == nullptr) {
    held_.push_back(std::move(part));
    return absl::OkStatus();
  }
  const std::string bytes = EncodeSpooledRows(part);
  sizes_.push_back(bytes.size());
  const bool written = std::fwrite(bytes.data(), bytes.size(), 1, file_.get()) == 1 && std::fflush(file_.get()) == 0;
  return written ? absl::OkStatus() : SpoolFailure(errno);
}

absl::Status PartSpool::Replay(const PartSink& to) {
  if (empty()) return absl::OkStatus();
  if (file_ != nullptr && std::fseek(file_.get(), 0, SEEK_SET) != 0) return SpoolFailure(errno);
  const std::string type = held_.front().type;
  for (CollectionPart& part : held_) HENGE_RETURN_IF_ERROR(to(std::move(part)));
  for (size_t i = 0; i < sizes_.size(); ++i) {
    std::string bytes(sizes_[i], '\0');
    CollectionPart part{.type = type, .number = held_.size() + i + 1, .more = i + 1 < sizes_.size()};
    if (std::fread(bytes.data(), bytes.size(), 1, file_.get()) != 1 || !DecodeSpooledRows(bytes, &part)) {
      return SpoolFailure(EIO);
    }
    HENGE_RETURN_IF_ERROR(to(std::move(part)));
  }
  return absl::OkStatus();
}

}  // namespace henge::cli
