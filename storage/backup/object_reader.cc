// Presents the parts of a backup in an object store to RocksDB as a read-only file system.
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/status_macros.h"
#include "storage/backup/backup_reader.h"
#include "storage/backup/object_parts.h"
#include "storage/backup/range_cache.h"

namespace henge {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// The memory for reading ahead in the backup's files. A scan alternates among only a few table files of each member,
// but may alternate among all its blob files. So tables and blob files have separate caches, which divide this memory
// in proportion to the files' sizes.
constexpr size_t kAllWindowsBytes = size_t{96} << 20;
constexpr double kShareOfWindowsMin = 0.125;
constexpr size_t kSpentRangesBytes = size_t{16} << 20;
constexpr size_t kTablesReadByTurns = 32;
// Estimates of how many bytes RocksDB reads at the start or end of a file when it opens the file. If an estimate is too
// small, opening a file takes more requests.
constexpr size_t kBlobEndBytes = 64;
constexpr size_t kTableFooterBytes = 2048;

bool IsBlobFile(const BackupFile& file) { return file.path.ends_with(".blob"); }

RangeCache::Options OptionsOfRanges(const std::vector<BackupManifest>& parts, bool of_blobs) {
  size_t files = 0;
  double bytes = 0;
  double all_bytes = 1;
  for (const BackupManifest& part : parts) {
    for (const BackupFile& file : part.files) {
      all_bytes += static_cast<double>(file.bytes);
      if (IsBlobFile(file) != of_blobs) continue;
      bytes += static_cast<double>(file.bytes);
      ++files;
    }
  }
  const double share = std::clamp(bytes / all_bytes, kShareOfWindowsMin, 1 - kShareOfWindowsMin);
  return {.window_bytes = static_cast<size_t>(share * kAllWindowsBytes),
          .windows = of_blobs ? files : std::min(files, kTablesReadByTurns * parts.size()),
          .spent_bytes = kSpentRangesBytes,
          .header_bytes = of_blobs ? kBlobEndBytes : 0,
          .footer_bytes = of_blobs ? kBlobEndBytes : kTableFooterBytes};
}

struct StoredObject {
  RangeCache* cache = nullptr;
  size_t number = 0;  // The object's number in `cache`.
  uint64_t bytes = 0;

  IOStatus Read(uint64_t offset, std::span<char> out, rocksdb::Slice* result) const {
    const absl::StatusOr<size_t> got = cache->Read(number, offset, out);
    *result = rocksdb::Slice(out.data(), got.value_or(0));
    if (got.ok()) return IOStatus::OK();
    const std::string why(got.status().message());
    return absl::IsNotFound(got.status()) ? IOStatus::PathNotFound(why) : IOStatus::IOError(why);
  }
};

class ObjectFile final : public rocksdb::FSRandomAccessFile, public rocksdb::FSSequentialFile {
 public:
  explicit ObjectFile(const StoredObject& object) : object_(object) {}

  // Does nothing, but reports success. RocksDB would otherwise read ahead by itself, into buffers that it drops with
  // each iterator.
  IOStatus Prefetch(uint64_t /*offset*/, size_t /*bytes*/, const IOOptions& /*options*/,
                    IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }

  IOStatus Read(uint64_t offset, size_t bytes, const IOOptions& /*options*/, rocksdb::Slice* result, char* scratch,
                IODebugContext* /*debug*/) const override {
    return object_.Read(offset, {scratch, bytes}, result);
  }
  IOStatus Read(size_t bytes, const IOOptions& /*options*/, rocksdb::Slice* result, char* scratch,
                IODebugContext* /*debug*/) override {
    IOStatus status = object_.Read(offset_, {scratch, bytes}, result);
    offset_ += result->size();
    return status;
  }
  IOStatus Skip(uint64_t bytes) override {
    offset_ += bytes;
    return IOStatus::OK();
  }

 private:
  const StoredObject& object_;
  uint64_t offset_ = 0;
};

// ObjectFiles overrides only the calls that a read-only database makes. All its paths lie below kObjectRoot, where
// nothing can be written.
constexpr char kObjectRoot[] = "/dev/null/";
class ObjectFiles final : public rocksdb::FileSystemWrapper {
 public:
  ObjectFiles(ObjectStore& store, const std::vector<BackupManifest>& parts)
      : FileSystemWrapper(rocksdb::FileSystem::Default()),
        tables_(store, OptionsOfRanges(parts, /*of_blobs=*/false)),
        blobs_(store, OptionsOfRanges(parts, /*of_blobs=*/true)) {}
  const char* Name() const override { return "ObjectFiles"; }

  void Add(const std::string& root, const BackupFile& file, std::string key) {
    RangeCache& cache = IsBlobFile(file) ? blobs_ : tables_;
    objects_[root + file.path] = {&cache, cache.Add(std::move(key), file.bytes), file.bytes};
  }

  IOStatus FileExists(const std::string& path, const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    return objects_.contains(path) ? IOStatus::OK() : IOStatus::NotFound(path);
  }
  IOStatus GetFileSize(const std::string& path, const IOOptions& /*options*/, uint64_t* bytes,
                       IODebugContext* /*debug*/) override {
    if (!objects_.contains(path)) return IOStatus::PathNotFound(path);
    *bytes = objects_.at(path).bytes;
    return IOStatus::OK();
  }
  IOStatus GetChildren(const std::string& directory, const IOOptions& /*options*/, std::vector<std::string>* names,
                       IODebugContext* /*debug*/) override {
    names->clear();
    for (const auto& [path, object] : objects_) {
      if (path.starts_with(directory + "/")) names->push_back(path.substr(directory.size() + 1));
    }
    return IOStatus::OK();
  }
  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file, IODebugContext* /*debug*/) override {
    return Open(path, file);
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& /*options*/,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* /*debug*/) override {
    return Open(path, file);
  }

 private:
  template <class File>
  IOStatus Open(const std::string& path, std::unique_ptr<File>* file) {
    if (!objects_.contains(path)) return IOStatus::PathNotFound(path);
    *file = std::make_unique<ObjectFile>(objects_.at(path));
    return IOStatus::OK();
  }

  RangeCache tables_;  // Caches all files except blob files.
  RangeCache blobs_;
  std::map<std::string, StoredObject> objects_;  // Keyed by path.
};

}  // namespace

absl::StatusOr<std::unique_ptr<BackupReader>> OpenObjectReader(ObjectStore& store, BackupPlace place,
                                                               std::vector<BackupManifest> parts) {
  const auto files = std::make_shared<ObjectFiles>(store, parts);
  std::shared_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  std::vector<BackupReader::Stores> stores;
  for (BackupManifest& part : parts) {
    const std::string root = absl::StrCat(kObjectRoot, part.MemberName(), "/");
    for (const BackupFile& file : part.files) {
      files->Add(root, file, ObjectPart::Holding(store, part, file).KeyOf(file.path));
    }
    HENGE_ASSIGN_OR_RETURN(const std::vector<BackupFile> missing, FindMissingObjects(store, part));
    stores.push_back({std::move(part), {root + "data", env.get()}, {root + "hints", env.get()}, missing.empty()});
  }
  return BackupReader::OpenRemote(std::move(place), std::move(stores), std::move(env));
}

}  // namespace henge
