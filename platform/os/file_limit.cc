#include "platform/os/file_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/base/limits.h"

namespace henge {
namespace {

// Logs, manifests, new tables, directories, the sockets of the event loops and those of the port for metrics.
constexpr uint64_t kOwnFiles = 96;
// Connections of peers beside the usual ones, such as those that are about to be replaced.
constexpr uint64_t kSparePeerConnections = 32;
constexpr uint64_t kFilesMin = 512;
// More is of no use, and a hard limit may be a thousand times as high.
constexpr uint64_t kFilesMax = uint64_t{1} << 20;

}  // namespace

uint64_t RaiseFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t wanted = std::min<rlim_t>(limit.rlim_max, kFilesMax);
  if (limit.rlim_cur < wanted) {
    const rlimit raised{wanted, limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  }
  return std::min<uint64_t>(limit.rlim_cur, kFilesMax);
}

uint64_t CountOpenFiles() {
  std::error_code error;
  std::filesystem::directory_iterator files("/proc/self/fd", error);
  if (error) return 0;
  return static_cast<uint64_t>(std::distance(begin(files), end(files))) - 1;  // without the iterator's own
}

absl::StatusOr<FileShares> ShareFiles(uint64_t limit, size_t members, int shards) {
  // The settings name the first members at most. The cluster may grow.
  const auto of_each = static_cast<uint64_t>(shards);
  const uint64_t later = std::min<uint64_t>(kMembersMax * of_each, limit / 64);
  const uint64_t peers = std::max<uint64_t>(members > 0 ? (members - 1) * of_each : 0, later);
  const uint64_t own = kOwnFiles + 2 * peers;  // a dial may need a second socket for a moment
  const uint64_t from_peers = kSparePeerConnections + peers;
  // A quarter of the limit, at least, is then left to clients.
  const uint64_t needed = std::max(kFilesMin, 3 * (own + from_peers));
  if (limit < needed) {
    return absl::ResourceExhaustedError(absl::StrCat("this process may have ", limit,
                                                     " files and connections open, and a node needs ", needed,
                                                     ": raise the hard limit (ulimit -Hn, or LimitNOFILE of systemd)"));
  }
  const uint64_t record_tables = limit / 4;
  const uint64_t hint_tables = limit / 16;
  const uint64_t backup_tables = limit / 32;
  const uint64_t peer_bound = limit - record_tables - hint_tables - backup_tables - own;
  return FileShares{.record_tables = static_cast<int>(record_tables),
                    .hint_tables = static_cast<int>(hint_tables),
                    .backup_tables = static_cast<int>(backup_tables),
                    .client_bound = static_cast<int>(peer_bound - from_peers),
                    .peer_bound = static_cast<int>(peer_bound)};
}

}  // namespace henge
