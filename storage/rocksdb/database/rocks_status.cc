#include "storage/rocksdb/database/rocks_status.h"

#include <rocksdb/status.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"

namespace henge {
namespace {

// RocksDB keeps the system's error only as text.
bool HasErrnoText(std::string_view text, int error) { return text.find(std::strerror(error)) != text.npos; }

absl::StatusCode CodeOf(const rocksdb::Status& status, std::string_view text) {
  if (status.IsCorruption()) return absl::StatusCode::kDataLoss;
  if (status.IsIncomplete()) return absl::StatusCode::kUnavailable;
  // A quota of the user or the folder is a full disk, too.
  const bool full = status.IsNoSpace() || HasErrnoText(text, ENOSPC) || HasErrnoText(text, EDQUOT);
  if (full) return absl::StatusCode::kResourceExhausted;
  if (status.IsPathNotFound()) return absl::StatusCode::kDataLoss;
  if (!status.IsIOError()) {
    bool refused = status.IsInvalidArgument() || status.IsNotSupported();
    return refused ? absl::StatusCode::kFailedPrecondition : absl::StatusCode::kInternal;
  }
  if (HasErrnoText(text, EAGAIN) || text.find("lock ") != text.npos) return absl::StatusCode::kFailedPrecondition;
  if (HasErrnoText(text, EACCES) || HasErrnoText(text, EROFS) || HasErrnoText(text, EPERM)) {
    return absl::StatusCode::kPermissionDenied;
  }
  return absl::StatusCode::kInternal;
}

// The errors of Linux for a bad sector, and of file systems for a wrong checksum.
constexpr int kUnreadable[] = {EIO, ENODATA, EBADMSG, EILSEQ, EUCLEAN};

}  // namespace

absl::Status FromRocks(const rocksdb::Status& status, std::string_view doing) {
  if (status.ok()) return absl::OkStatus();
  std::string text = status.ToString();
  return absl::Status(CodeOf(status, text), absl::StrCat(AbslText(doing), ": ", text));
}

absl::Status FromRocksRead(const rocksdb::Status& status, std::string_view doing) {
  absl::Status mapped = FromRocks(status, doing);
  const bool unreadable = absl::IsInternal(mapped) && status.IsIOError() &&
                          std::any_of(std::begin(kUnreadable), std::end(kUnreadable),
                                      [&mapped](int error) { return HasErrnoText(StdText(mapped.message()), error); });
  return unreadable ? absl::DataLossError(mapped.message()) : mapped;
}

absl::Status FatalStatus(const rocksdb::Status& status, std::string_view doing) {
  absl::Status mapped = FromRocks(status, doing);
  const char* advice = "start the node again: it then checks what the disk has kept";
  if (mapped.code() == absl::StatusCode::kResourceExhausted) advice = "free some space";
  if (mapped.code() == absl::StatusCode::kDataLoss) {
    advice = kRebuildAdvice;
  }
  return absl::Status(mapped.code(), absl::StrCat(mapped.message(), "; the store accepts nothing more: ", advice));
}

}  // namespace henge
