// The manifest of one member's part of a backup: what the part holds, and from which cluster state it was taken.
//
// A value with one encoding (docs/internals/FORMAT.md, "Backups"). All parts of one backup have the same name and
// number.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/fields.h"
#include "core/base/ids.h"
#include "core/model/ring/cluster_state.h"
#include "storage/model/cut.h"

namespace henge {

// One file of a part. Its bytes lie in the part itself, or in the part of the same member in an earlier backup.
struct BackupFile {
  std::string path;  // within the part: "data/000012.sst"
  uint64_t bytes = 0;
  uint64_t hash = 0;  // of all bytes, see PieceHash
  uint64_t tail = 0;  // hash of the last bytes: tells files of one name and size apart without reading them
  std::string in;     // the backup that has the bytes; empty = this one

  bool operator==(const BackupFile&) const = default;
  static auto Fields(auto& m) { return field::List(m.path, m.bytes, field::Fixed(m.hash), field::Fixed(m.tail), m.in); }
};

struct BackupManifest {
  std::string name;     // of the backup
  uint64_t number = 0;  // random, the same in all parts: tells two backups of one name apart
  MemberId member;
  StoreId store;             // of the member
  int64_t begun_ms = 0;      // wall time, for people
  int64_t ended_ms = 0;      // as well
  ClusterState state;        // when the part was taken
  std::vector<Era> eras;     // kPartitionCount: the stamps of the part's records (P21)
  std::vector<bool> behind;  // kPartitionCount: the member was recovering there, so its copy counts for nothing (P15)
  std::vector<BackupFile> files;
  // The store has pages of collections. The manifest then has a format of its own, so that a node which would restore
  // only their heads refuses the part.
  bool has_pages = false;
  // kPartitionCount, from kLevelOfCuts on and with typed buckets; otherwise empty. Such a manifest counts as one with
  // pages.
  std::vector<BatchSpan> spans = {};
  // A later backup in the directory has a greater one, whatever the clocks show. 0: it has none.
  uint64_t sequence = 0;

  std::string MemberName() const { return state.NameOf(member); }
  // The bytes of all files, and of those that lie in this part.
  uint64_t BytesOfAll() const;
  uint64_t BytesHere() const;

  std::string Encode() const;
  // DATA_LOSS if the bytes are damaged, FAILED_PRECONDITION for a version that this program doesn't know.
  static absl::StatusOr<BackupManifest> Decode(std::string_view bytes);
};

// INVALID_ARGUMENT unless `name` may name a backup: 1 to 64 letters, digits, '-', '_' and '.', the first one a letter
// or a digit.
absl::Status CheckBackupName(std::string_view name);

// The hash of a file goes over pieces of this size, each one seeded by the hash of those before it.
inline constexpr size_t kBackupPieceBytes = size_t{1} << 20;
inline constexpr size_t kBackupTailBytes = size_t{64} << 10;

}  // namespace henge
